/** Plays a program on virtual time: its outages, customers and faults, and then at most one action of the operator. */

import type * as Api from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import { SimulatedProcess } from "../../../support/simulated-process.ts";
import { HOUR, type Order, type Program } from "./generator.ts";
import { SandboxedShop } from "./sandboxed-shop.ts";
import { type Books, defineShop, shopHandlers } from "./shop.ts";

const MINUTE_MS = 60_000;

/** The providers' clock moves in steps of at most this. */
const TICK = 20;

interface Notice {
  readonly order: string;
  readonly stopped: string | undefined;
  readonly at: number;
  /** It is about a plain child whose definition has `attempts`. */
  readonly isOfLimitedChild: boolean;
}

/** What the rules judge. */
export interface Outcome {
  readonly books: Books;
  /**
   * How each order has ended: `completed`, `forced` by the operator, its `deathReason`, or else what `explain` says.
   */
  readonly endings: Map<string, string>;
  /** The jobs that are left in either queue. */
  readonly unfinished: string[];
  /** The worker events `blocked`, for an error. */
  readonly notices: Notice[];
  /** The orders whose tries had stopped when the operator came. */
  readonly stopped: string[];
  actedAt: number | undefined;
  /** The orders that were not dead with their clean-up done, a minute after a forced cancellation and its retry. */
  readonly stillOwed: string[];
  /** The keys of the steps and undos whose stored times leave out their wait for a rate limit. */
  readonly unrecordedWaits: string[];
  /** The situations that the program has met. */
  readonly seen: Set<string>;
}

export interface Builds {
  readonly current: Build;
  readonly old: Build;
}

interface Member {
  readonly workers: Api.Worker[];
  readonly limiter: Api.Limiter;
  readonly process: SimulatedProcess;
  readonly isOld: boolean;
}

export async function play(program: Program, builds: Builds): Promise<Outcome> {
  const player = new Player(program, builds);
  try {
    return await player.run();
  } finally {
    await player.close();
  }
}

class Player {
  readonly #program: Program;
  readonly #builds: Builds;
  readonly #world: ReturnType<Build["testing"]["createTestWorld"]>;
  readonly #orders: Api.Queue;
  readonly #parts: Api.Queue;
  readonly #sandboxes: SandboxedShop | undefined;
  readonly #ids = new Map<string, string>();
  readonly #outcome: Outcome = {
    books: { now: 0, outages: [], effects: [], keys: {}, refusals: {} },
    endings: new Map(),
    unfinished: [],
    notices: [],
    stopped: [],
    actedAt: undefined,
    stillOwed: [],
    unrecordedWaits: [],
    seen: new Set(),
  };
  readonly #forced = new Map<string, string>();
  #members: Member[] = [];
  #ticks: Api.Queue | undefined;
  #processCount = 0;
  /** When the worker of the latest release started. */
  #oldSince: number | undefined;

  constructor(program: Program, builds: Builds) {
    this.#program = program;
    this.#builds = builds;
    this.#world = builds.current.testing.createTestWorld({ seed: program.seed, patience: "60s" });
    const { orders, parts } = defineShop(builds.current.api, program);
    this.#orders = this.#world.queue(orders) as never;
    this.#parts = this.#world.queue(parts) as never;
    this.#sandboxes = program.sandbox && new SandboxedShop();
  }

  async run(): Promise<Outcome> {
    const { orders, outages, crashes, hasOrderedLanes } = this.#program;
    const { books } = this.#outcome;
    if (hasOrderedLanes) await this.#orders.setLimits({ lanes: { ordered: true } });
    if (this.#sandboxes === undefined) this.#startWorkers();
    else await this.#startSandboxes(this.#sandboxes);
    const times = [
      ...orders.flatMap(({ placedAt, review, cancelAt = 0, deadline = 0 }) => [
        placedAt,
        review?.at ?? 0,
        cancelAt,
        placedAt + deadline,
      ]),
      ...outages.flatMap(({ from, until }) => [from, until]),
      ...crashes.map(({ at }) => at),
    ];
    // An hour after the last event, every try that is still made has succeeded.
    const calmAt = Math.max(...times) + HOUR;
    while (books.now < calmAt) {
      const { now } = books;
      books.outages = outages.filter(({ from, until }) => from <= now && now < until);
      await this.#pass(Math.min(now + TICK, ...times.filter((at) => at > now)) - now, () => this.#act(now));
    }
    for (const { process } of this.#members) process.heal();
    if (this.#members.every(({ isOld }) => isOld) && this.#sandboxes === undefined) this.#startWorkers();
    await this.#pass(TICK);
    await this.#pass(1, () => this.#recover());
    for (const [order, id] of this.#forced) {
      const { state, cleanUp } = (await this.#orders.getJob(id)) ?? {};
      if (state !== "dead" || cleanUp !== "done") this.#outcome.stillOwed.push(order);
    }
    for (let hours = 0; hours < 24 && (await this.#unfinished()).length > 0; hours++) await this.#pass(HOUR);
    return await this.#conclude();
  }

  async close(): Promise<void> {
    await Promise.all(this.#members.map((member) => this.#stop(member)));
    await this.#world.close();
    this.#sandboxes?.remove();
  }

  async #pass(minutes: number, first?: () => Promise<void>): Promise<void> {
    const { books } = this.#outcome;
    const work = async () => {
      await first?.();
      if (this.#sandboxes === undefined) await this.#world.clock.advance(minutes * MINUTE_MS);
      else await this.#passWithSandboxes(minutes * MINUTE_MS);
    };
    await (this.#sandboxes?.lend(books, work) ?? work());
    books.now += minutes;
  }

  /** Unlike the clock, the world waits for running handlers. It needs a job to wait for. */
  async #passWithSandboxes(delay: number): Promise<void> {
    const world = this.#world;
    this.#ticks ??= world.queue("ticks");
    await world.waitForState(await this.#ticks.add("tick", {}, { delay }), "completed");
    // An order can be left waiting behind a blocked one in its ordered lane.
    await world
      .drain()
      .catch((error: Error) => (error.message.includes("unprocessed") ? undefined : Promise.reject(error)));
  }

  async #act(now: number): Promise<void> {
    for (const order of this.#program.orders) {
      if (order.placedAt === now) await this.#place(order);
      const id = this.#ids.get(order.id) ?? "";
      if (order.review?.at === now) await this.#orders.send(id, order.review.name);
      if (order.cancelAt === now) await this.#orders.cancel(id, "customer");
    }
    for (const { at, afterCalls } of this.#program.crashes) if (at === now) this.#crash(afterCalls);
    await this.#mixReleases(now);
  }

  async #place(order: Order): Promise<void> {
    const options = {
      ...(order.add === "lane" && { lane: "customer" }),
      ...(order.add === "deduplication" && { deduplication: { id: order.id } }),
      ...(order.deadline !== undefined && { deadline: order.deadline * MINUTE_MS }),
    };
    const deliveries = Array.from({ length: order.add === "deduplication" ? 2 : 1 }, () =>
      this.#orders.add("order", order, options),
    );
    this.#ids.set(order.id, (await Promise.all(deliveries))[0]!.id);
  }

  async #mixReleases(now: number): Promise<void> {
    const { oldWorker, orders } = this.#program;
    if (
      oldWorker === "replaces" &&
      now >= (this.#oldSince ?? Infinity) + HOUR &&
      this.#members.some(({ isOld }) => isOld)
    ) {
      await this.#stopAll();
      this.#startWorkers();
    }
    if (oldWorker === undefined || this.#oldSince !== undefined || this.#ids.size < orders.length) return;
    const jobs = await Promise.all([...this.#ids.values()].map((id) => this.#orders.getJob(id)));
    const open = jobs.filter((job) => job !== undefined && job.state !== "completed" && job.state !== "dead");
    const hasCommitted = ({ data }: Api.StoredJob) =>
      Object.values(this.#outcome.books.keys).some(
        ({ order, effect }) => order === (data as Order).id && effect === "invoice",
      );
    if (open.length === 0 || !open.every((job) => job!.blocked !== undefined || hasCommitted(job!))) return;
    this.#oldSince = now;
    this.#outcome.seen.add(`the old worker ${oldWorker}`);
    if (oldWorker === "replaces") await this.#stopAll();
    this.#startWorkers(true);
  }

  /** The operator looks at the list of blocked orders, and acts only if some wait for that. */
  async #recover(): Promise<void> {
    const outcome = this.#outcome;
    const isStopped = ({ blocked }: Api.JobSummary) => blocked?.stopped !== undefined;
    const orders = (await this.#orders.searchJobs({ blocked: true })).jobs.filter(isStopped);
    // An order waits an hour for a cancelled child, and then dies without it.
    const orphans = (await this.#parts.searchJobs({ blocked: true })).jobs.filter(
      (job) => job.isCancelled && isStopped(job),
    );
    if (orders.length + orphans.length === 0) return;
    outcome.actedAt = outcome.books.now;
    const { action } = this.#program;
    outcome.seen.add(action);
    for (const [order, id] of this.#ids)
      if (orders.some((job) => job.id === id && job.blocked?.stopped !== undefined)) outcome.stopped.push(order);
    if (this.#program.forcesUndos) await this.#forceUndos(orders);
    if (action === "resume all") await this.#orders.promoteJobs({ blocked: true });
    else for (const { id } of orders) if (![...this.#forced.values()].includes(id)) await this.#orders.retry(id);
    for (const { id } of orphans) await this.#parts.retry(id);
  }

  async #forceUndos(blocked: readonly Api.JobSummary[]): Promise<void> {
    for (const [order, id] of this.#ids) {
      if (!blocked.some((job) => job.id === id && job.blocked?.message.startsWith("The undo"))) continue;
      await this.#orders.cancel(id, "stuck", { force: true });
      await this.#orders.retry(id, { cleanUp: true });
      this.#forced.set(order, id);
      this.#outcome.seen.add("a forced undo");
    }
  }

  async #unfinished(): Promise<string[]> {
    const texts: string[] = [];
    for (const queue of [this.#orders, this.#parts]) {
      const { jobs } = await queue.searchJobs({ state: ["pending", "active", "scheduled", "awaiting_children"] });
      for (const { id, name } of jobs) texts.push(`${name}: ${(await queue.explain(id)).text}`);
    }
    return texts;
  }

  async #conclude(): Promise<Outcome> {
    const outcome = this.#outcome;
    outcome.unfinished.push(...(await this.#unfinished()));
    for (const [order, id] of this.#ids) {
      const job = await this.#orders.getJob(id);
      outcome.endings.set(order, this.#forced.has(order) ? "forced" : (job?.deathReason ?? job?.state ?? "removed"));
    }
    for (const [key, waitMs] of Object.entries(outcome.books.refusals))
      if (!(await this.#showsWait(key, waitMs))) outcome.unrecordedWaits.push(key);
    return outcome;
  }

  /** Only a step that has completed must have waited to the end. */
  async #showsWait(key: string, waitMs: number): Promise<boolean> {
    const [, id = "", undo, name] = /^(\w+):(undo:)?\d+:(.*)$/.exec(key) ?? [];
    const steps = await ([...this.#ids.values()].includes(id) ? this.#orders : this.#parts).getSteps(id);
    if (steps === "gone") return true;
    this.#outcome.seen.add("a rate limit");
    const step = steps.find((each) => each.name === name && each.kind === (undo === undefined ? "run" : "undo"));
    // A sandbox mixes its real clock with the server's virtual one, so its times cannot be compared.
    const isTimed = step?.state === "completed" && this.#sandboxes === undefined;
    return step !== undefined && (!isTimed || step.finishedAt! - step.startedAt >= waitMs);
  }

  #startWorkers(isOld = false): void {
    const { api } = isOld ? this.#builds.old : this.#builds.current;
    const process = new SimulatedProcess({
      api,
      engine: this.#world.connection,
      latencyMs: 0,
      number: ++this.#processCount,
    });
    const { connection } = process;
    const limiter = new api.Limiter("invoices", { connection, logger: SILENT, rate: { max: 1, duration: "2m" } });
    const withBooks = (change: (books: Books) => void) => {
      if (process.isCrashed) throw new Error("The process is gone");
      change(this.#outcome.books);
    };
    const shop = shopHandlers({ api, program: this.#program, withBooks, limiter });
    const options = { connection, logger: SILENT, concurrency: 4, lease: "5m", heartbeatInterval: "1m" } as const;
    const workers = (["orders", "parts"] as const).map(
      (queue) => new api.Worker(shop.definitions[queue] as never, shop[queue] as never, options),
    );
    for (const worker of workers) this.#listen(worker);
    this.#members.push({ workers, limiter, process, isOld });
  }

  async #startSandboxes(sandboxes: SandboxedShop): Promise<void> {
    const { api, folder } = this.#builds.current;
    const definitions = defineShop(api, this.#program);
    this.#world.worker("ticks", () => {});
    for (const queue of ["orders", "parts"] as const) {
      const module = sandboxes.write(queue, this.#program, folder);
      const options = { sandbox: "thread", concurrency: 1, logger: SILENT, queues: [definitions.parts] } as const;
      const worker = this.#world.worker(definitions[queue], module as never, options);
      this.#listen(worker);
      // A thread loads in real time, and the world would let hours pass meanwhile.
      await worker.waitUntilReady();
    }
  }

  #listen(worker: Api.Worker): void {
    const { notices, books, seen } = this.#outcome;
    worker.on("blocked", ({ data }, _error, { reason, stopped, expected, child }) => {
      if (reason !== "failing") return void seen.add(`mismatch: ${reason}`);
      const { id, ship } = data as Order;
      const isPlain = expected === undefined ? ship === "children" : expected === "invoice" || ship === "job";
      const isOfLimitedChild = this.#program.limitsChildren !== undefined && child !== undefined && isPlain;
      notices.push({ order: id, stopped, at: books.now, isOfLimitedChild });
      if (isOfLimitedChild && stopped === "expired") seen.add("a child without attempts left");
      seen.add(stopped ?? `a failing ${child ? "child" : expected === undefined ? "handler" : "step"}`);
    });
  }

  #crash(afterCalls: number): void {
    const member = this.#members.find(({ isOld }) => !isOld);
    member?.process.crashAfter(afterCalls, () => {
      this.#outcome.seen.add("crash");
      if (!this.#members.includes(member)) return;
      this.#members = this.#members.filter((each) => each !== member);
      // This only stops timers, because no command reaches the server any more.
      void this.#stop(member).catch(() => {});
      this.#startWorkers();
    });
  }

  async #stopAll(): Promise<void> {
    for (const member of this.#members.splice(0)) {
      member.process.heal();
      void this.#stop(member).catch(() => {});
    }
    await this.#world.clock.settle();
  }

  async #stop({ workers, limiter }: Member): Promise<void> {
    await Promise.all(workers.map((worker) => worker.close({ timeout: 0 })));
    await limiter.close();
  }
}
