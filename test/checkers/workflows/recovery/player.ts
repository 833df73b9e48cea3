/**
 * Plays a program's outages, its customers, and an operator who follows the recovery procedure
 * (docs/guide/repairing-workflows.md, "Recovering from a provider's outage").
 */

import { deepStrictEqual } from "node:assert";
import type * as Api from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { SimulatedProcess } from "../../../support/simulated-process.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";
import { type Action, type Order, type Outage, PHASES, type Phase, type Program } from "./generator.ts";
import type { Ledger } from "./ledger.ts";
import { defineShop, type Shop, shopHandlers } from "./shop.ts";

/** In units. Three attempts of a step, and then of its undo, take less than `failing`. */
const PHASE_UNITS: Record<Phase, number> = { healthy: 8, failing: 30, dead: 9, recovering: 9 };
deepStrictEqual(new Set(Object.keys(PHASE_UNITS)), new Set(PHASES));

/** A child's clean-up, its parent's and the parent's retry each take one pass. */
const PASSES_MAX = 6;

export function play(program: Program, target: Target, ledger: Ledger): Promise<void> {
  return playOn(target, program, (stage) => new Player(program, stage, ledger).run());
}

class Player {
  readonly #program: Program;
  readonly #stage: Stage;
  readonly #ledger: Ledger;
  readonly #shop: Shop;
  readonly #queue: Api.Queue;
  readonly #placed = new Map<string, Promise<unknown>>();
  readonly #workers: { worker: Pick<Api.Worker, "close">; process: SimulatedProcess }[] = [];

  constructor(program: Program, stage: Stage, ledger: Ledger) {
    const { api, target } = stage;
    this.#program = program;
    this.#stage = stage;
    this.#ledger = ledger;
    this.#shop = defineShop(api, `${stage.prefix}shop`, target.unitMs);
    this.#queue = new api.Queue(this.#shop, {
      connection: stage.newProcess({ latencyMs: program.latencyMs }).connection,
      logger: SILENT,
    });
  }

  async run(): Promise<void> {
    this.#startWorker();
    this.#startWorker();
    try {
      for (const [at, outage] of this.#program.outages.entries())
        for (const phase of PHASES) await this.#play(at, outage, phase);
      for (const { process } of this.#workers) process.heal();
      await this.#finish();
    } finally {
      const living = this.#workers.filter(({ process }) => !process.isCrashed);
      await Promise.all([...living.map(({ worker }) => worker.close({ timeout: 0 })), this.#queue.close()]);
    }
  }

  async #play(at: number, outage: Outage, phase: Phase): Promise<void> {
    const ledger = this.#ledger;
    ledger.record("", "note", phase);
    ledger.outage = phase === "failing" || phase === "dead" ? outage : undefined;
    if (phase === "dead" && outage.pauses) await this.#queue.pause();
    if (phase === "recovering" && outage === this.#program.outages.at(-1)) ledger.healedAt = ledger.entries.length;
    const actions = this.#program.actions.filter((action) => action.outage === at && action.phase === phase);
    await Promise.all([
      ...actions.map((action) => this.#sleep(action.afterUnits).then(() => this.#act(action))),
      this.#sleep(0).then(() => (phase === "recovering" ? this.#recover(outage.pauses) : undefined)),
      this.#sleep(PHASE_UNITS[phase]),
    ]);
  }

  async #act(action: Action): Promise<void> {
    const order = this.#program.orders.find(({ id }) => id === action.order)!;
    if (action.do === "crash") return this.#crash(action.afterUnits);
    // Customers act only on an order that they have placed.
    if (!this.#placed.has(order.id)) this.#placed.set(order.id, this.#place(order));
    await this.#placed.get(order.id);
    if (action.do === "approve") await this.#approve(order);
    else if (action.do === "ask") await this.#ask(order);
    else if (action.do !== "place" && this.#ledger.stopShipment(order.id)) await this.#cancel(order, action);
  }

  #place(order: Order): Promise<unknown> {
    if (order.start === "send") return this.#approve(order);
    return this.#queue.add("order", order, { jobId: order.id, ...labelsOf(order) });
  }

  async #approve(order: Order): Promise<void> {
    const add = order.start === "send" ? { name: "order", data: order, opts: labelsOf(order) } : undefined;
    const outcome = await this.#queue.send(order.id, "approve", undefined, { key: "approval", add });
    this.#ledger.record(order.id, "approved", outcome);
  }

  async #ask({ id }: Order): Promise<void> {
    const options = { timeout: this.#stage.target.unitMs, readOnly: true };
    const reply = await this.#queue.ask(id, "status", undefined, options).catch((error: Api.EchoMQError) => {
      if (error.code !== "no_reply" && error.code !== "result_timeout") throw error;
      return error.code;
    });
    this.#ledger.record(id, "note", `status ${String(reply)}`);
  }

  async #cancel({ id }: Order, action: Action): Promise<void> {
    const job = await this.#queue.getJob(id);
    if (action.do === "cancel") await this.#queue.cancel(id, "customer");
    else
      await this.#queue.cancelJobs(action.do === "cancel by tag" ? { tag: id } : { lane: id }, { reason: "customer" });
    this.#ledger.record(id, "cancelled", `while ${job?.cleanUp === "running" ? "cleaning up" : job?.state}`);
  }

  /** The recovery procedure. Returns how many jobs it has retried, and those that it leaves to the operator. */
  async #recover(isPaused = false): Promise<{ retried: number; left: Api.RetrySkip[] }> {
    const queue = this.#queue;
    const { messages, repeatsCleanUps, retriesFirst: name } = this.#program;
    const skipped: Api.RetrySkip[] = [];
    await this.#removeOrders();
    const shipments = isPaused ? await this.#shipmentsToCancel() : [];
    await queue.promoteJobs({ retrying: true });
    await queue.promoteJobs({ blocked: true });
    const options = { messages };
    let retried = name === undefined ? 0 : await queue.retryJobs({ name }, options);
    retried += await queue.retryJobs({}, { ...options, onSkip: (skip) => skipped.push(skip) });
    await this.#retryShipmentsAlone(skipped);
    const left: Api.RetrySkip[] = [];
    for (const skip of skipped) {
      const outcome = skip.reason === "rejected" ? await this.#startOver(skip.id) : skip.reason;
      if (outcome === "ok") retried += 1;
      else if (outcome !== "cancelled") left.push(skip);
    }
    if (retried > 0) this.#ledger.record("", "note", `retried with ${messages}`);
    const unclean = skipped.filter(({ reason, cause }) => reason === "clean_up_failed" && cause === undefined);
    for (const { id } of repeatsCleanUps ? unclean : []) {
      this.#ledger.record("", "note", `clean-up ${await queue.retry(id, { cleanUp: true })}`);
      retried += 1;
    }
    // A single retry overrides the cancellations of its own millisecond.
    if (shipments.length > 0) await this.#sleep(1);
    for (const { id, data } of shipments) {
      await queue.cancel(id, "operator");
      this.#ledger.record((data as Order).id, "cancelled", "its shipment");
    }
    await queue.resume();
    return { retried, left };
  }

  /** A careless operator retries the parcels that were skipped because of their orders. */
  async #retryShipmentsAlone(skipped: readonly Api.RetrySkip[]): Promise<void> {
    for (const { id } of skipped.filter(({ cause }) => cause !== undefined)) {
      if ((await this.#queue.getJob(id))?.name !== "ship") continue;
      const outcome = await this.#queue.retry(id).catch((error: Api.EchoMQError) => String(error.details["reason"]));
      this.#ledger.record("", "note", `shipment alone ${outcome}`);
    }
  }

  /** Bulk retries skip a refunded order, so the operator runs it again from its charge, unless it is unwanted. */
  async #startOver(id: string): Promise<string> {
    const job = await this.#queue.getJob(id);
    if (job?.name !== "order") return "rejected";
    if (this.#ledger.has((job.data as Order).id, "cancelled")) return "cancelled";
    const options = { fromStep: "charge", messages: this.#program.messages };
    if (this.#program.rerunsInBulk) {
      let outcome = "ok";
      const count = await this.#queue.retryJobs({ id }, { ...options, onSkip: ({ reason }) => (outcome = reason) });
      this.#ledger.record("", "note", `rerun in bulk ${outcome}`);
      return count === 0 && outcome === "ok" ? "not_dead" : outcome;
    }
    return await this.#queue.retry(id, options).catch((error: Api.EchoMQError) => {
      if (error.code !== "would_lose_work") throw error;
      return error.code;
    });
  }

  /** The orders with this fate. One that `send` has added is left out, because a repeat would restart it. */
  async #jobsWith(fate: Order["fate"]) {
    const orders = this.#program.orders.filter((order) => order.fate === fate && order.start === "add");
    return (await Promise.all(orders.map(({ id }) => this.#queue.getJob(id)))).filter((job) => job !== undefined);
  }

  /** Deletes refunded and cancelled orders without their children, as retention would. */
  async #removeOrders(): Promise<void> {
    for (const { id, data, state, cleanUp, deathReason } of await this.#jobsWith("removed")) {
      if (state !== "dead" || (cleanUp === undefined ? deathReason !== "cancelled" : cleanUp !== "done")) continue;
      await this.#queue.remove(id);
      this.#ledger.record((data as Order).id, "given up", `removed as ${deathReason}`);
    }
    // History keeps the completed ones.
    for (const { id, data } of await this.#queue.getJobs("completed"))
      if ((data as Order).givesUp && (data as Order).start === "add") await this.#queue.remove(id);
  }

  /** The carrier does not hear of these cancellations, so only the queue can stop the parcels. */
  async #shipmentsToCancel() {
    const orders = (await this.#jobsWith("shipment cancelled")).filter(({ state }) => state === "dead");
    const ids = orders.map(({ data }) => (data as Order).id);
    return (await this.#queue.getJobs("dead")).filter(
      ({ name, data }) => name === "ship" && ids.includes((data as Order).id),
    );
  }

  /** Repeats the procedure until it finds nothing to do, and gives up on the orders that still wait for an approval. */
  async #finish(): Promise<void> {
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      const waiting = await this.#rest();
      const { retried, left } = await this.#recover();
      if (retried > 0) continue;
      for (const id of waiting) await this.#queue.send(id, "expire");
      if (waiting.length > 0) continue;
      for (const { id, reason } of left) {
        const { data, name } = (await this.#queue.getJob(id))!;
        // A dead child that its order has left behind does not put that order on the operator's list.
        if (name === "order") this.#ledger.record((data as Order).id, "listed", reason);
      }
      return;
    }
    throw new Error("The recovery does not end");
  }

  /** Waits until every unfinished job waits for a message, and returns their IDs. */
  async #rest(): Promise<string[]> {
    const queue = this.#queue;
    let texts: string[] = [];
    for (const end = this.#stage.now() + this.#stage.target.patienceMs; this.#stage.now() < end; await this.#sleep(4)) {
      const found = await Promise.all((await queue.getJobs("scheduled")).map(({ id }) => queue.explain(id)));
      const waiting = found.filter(({ reasons: [why] }) => why?.kind === "steps" && why.waiting[0]?.kind === "wait");
      const { pending, active, scheduled } = await queue.getJobCounts();
      if (pending + active === 0 && scheduled === waiting.length) return waiting.map(({ id }) => id);
      texts = found.map(({ text }) => text);
    }
    throw new Error(`The jobs do not end: ${texts.join("\n")}`);
  }

  #startWorker(): void {
    const { build, unitMs } = this.#stage.target;
    const process = this.#stage.newProcess({ latencyMs: this.#program.latencyMs });
    const outside = () => {
      if (process.isCrashed) throw new Error("The process is gone");
      return this.#ledger;
    };
    const worker = new build.api.Worker(this.#shop, shopHandlers(this.#shop, outside, unitMs), {
      connection: process.connection,
      logger: SILENT,
      concurrency: 4,
      lease: 40 * unitMs,
      heartbeatInterval: 10 * unitMs,
      crashLimit: 100,
    });
    this.#workers.push({ worker, process });
  }

  #crash(afterCalls: number): void {
    const { worker, process } = this.#workers.find((each) => !each.process.isCrashed)!;
    process.crashAfter(afterCalls, () => {
      this.#ledger.record("", "note", "crash");
      // This only stops timers, because no command reaches the server any more.
      void worker.close({ timeout: 0 }).catch(() => {});
      this.#startWorker();
    });
  }

  #sleep(units: number): Promise<void> {
    return this.#stage.sleep(units * this.#stage.target.unitMs);
  }
}

function labelsOf({ id }: Order) {
  return { tags: [id], lane: id };
}
