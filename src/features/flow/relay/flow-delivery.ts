/**
 * Delivers child outcomes (signals) from a queue's signal list to parents in other queues.
 *
 * Delivery is idempotent and entries are removed by value afterwards, so crashes and concurrent relays are safe.
 * With `durability`, a delivery resolves only once it is confirmed, so the entry is never the only copy when it goes.
 * Malformed entries are set aside. Undeliverable ones stay without blocking other queues.
 */

import { isOutage } from "../../../core/engine/connection-errors.ts";
import type { Engine } from "../../../core/engine/engine.ts";
import { isNodeDown } from "../../../core/engine/node-status.ts";
import { type Bytes, textOf } from "../../../protocol/bytes.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { baseKey } from "../../../protocol/key.ts";
import { quote } from "../../../protocol/quote.ts";
import { signalListKey } from "../../../transition/store/keys.ts";
import { bytesReply, listOf, numberReply } from "../../command/command-reply.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { decodeFfailReply } from "../../command/reply/flow/ffail.generated.ts";
import { Flows } from "../commands/flow-commands.ts";
import { type FlowStep, groupsOfSteps, sendSteps } from "../commands/flow-steps.ts";
import { type OutboxEntry, outboxEntry } from "./outbox-entry.ts";

/** The result of one pass over a signal list. */
export interface DeliveryPass {
  /** Delivered entries, including duplicates. */
  readonly delivered: number;
  /** Those of them that another client has delivered too, and removed first. */
  readonly repeated: number;
  /** Entries moved to `flow:outbox:bad` because they or their parent's keys are damaged. */
  readonly bad: number;
  /** Entries remaining after the pass, both new and undeliverable. */
  readonly left: number;
  /** The first delivery error, if any. */
  readonly error: Error | undefined;
  /** Queues that gained signals because this pass failed a parent that has parents of its own. */
  readonly further: readonly string[];
}

/** The content of a valid entry, and the entry itself. */
type Signal = OutboxEntry & { readonly entry: Bytes };

/**
 * Delivers up to `limit` entries. Entries added meanwhile wait for the next pass.
 *
 * @throws EchoMQError when the signal list itself cannot be read.
 */
export async function deliverSignals(engine: Engine, queue: string, limit: number): Promise<DeliveryPass> {
  const outbox = signalListKey(new QueueKeys(queue).base);
  const length = numberReply(await engine.command(["LLEN", outbox]));
  if (length === 0) return NOTHING;
  const pass = new Pass(engine, queue);
  for (let seen = 0; seen < length && pass.delivered + pass.bad < limit;) {
    // Skip the undeliverable entries at the head.
    const from = pass.stays;
    const size = Math.min(limit - pass.delivered - pass.bad, length - seen, ENTRIES_AT_ONCE);
    const entries = listOf(await engine.command(["LRANGE", outbox, String(from), String(from + size - 1)]));
    if (entries.length === 0) break;
    seen += entries.length;
    await pass.deliver(entries.map((entry) => bytesReply(entry)));
  }
  const left = numberReply(await engine.command(["LLEN", outbox]));
  const { delivered, repeated, bad, error } = pass;
  return { delivered, repeated, bad, left, error, further: [...pass.further].map((name) => textOf(name)) };
}

interface SharedPass {
  readonly ended: Promise<DeliveryPass>;
  hasBegun: boolean;
}

/** The latest pass over each queue's signal list, until it has ended. */
const latestPasses = new WeakMap<Engine, Map<string, SharedPass>>();

/**
 * Delivers every entry that a signal list has now. Callers share the next pass, because each of a workflow's parallel
 * calls would otherwise deliver the results of them all.
 */
export function deliverAll(engine: Engine, queue: string): Promise<DeliveryPass> {
  const passes = latestPasses.getOrInsertComputed(engine, () => new Map());
  const latest = passes.get(queue);
  if (latest?.hasBegun === false) return latest.ended;
  const begin = (): Promise<DeliveryPass> => {
    pass.hasBegun = true;
    return deliverSignals(engine, queue, Number.MAX_SAFE_INTEGER).finally(
      () => passes.get(queue) === pass && passes.delete(queue),
    );
  };
  const pass = { ended: Promise.resolve(latest?.ended).then(begin, begin), hasBegun: false };
  passes.set(queue, pass);
  return pass.ended;
}

/**
 * Delivers what an operator's action left in a signal list, and the failures that follow from it, because the queue may
 * have no worker. Never throws: the entries stay for a relay.
 */
export function flushSignals(engine: Engine, queue: string): Promise<void> {
  return deliverUpwards(queue, (name) => deliverAll(engine, name).catch(() => NOTHING));
}

/**
 * Call it right behind a command that may delete a job, so that both share a round trip. Returns what takes the place
 * of {@link flushSignals} once that command has replied.
 *
 * The read can overtake the command, for example while a script is loaded. So an empty signal list counts only if the
 * same read finds the job gone.
 */
export function prepareFlush(engine: Engine, { id, queueName }: JobPlace): () => Promise<void> {
  const keys = new QueueKeys(queueName);
  const found = engine.command(["EXISTS", keys.row(id), signalListKey(keys.base)]).catch(() => undefined);
  return async () => {
    if ((await found) !== 0) await flushSignals(engine, queueName);
  };
}

/**
 * Like {@link flushSignals}, for a caller that then decides by what the parents have received. Entries that it may not
 * deliver stay.
 *
 * @throws EchoMQError `disconnected`, `timeout`, `server_busy`, even for one entry, since the outcome is then unknown.
 */
export function settleSignals(engine: Engine, queue: string): Promise<void> {
  return deliverUpwards(queue, async (name) => {
    const pass = await deliverAll(engine, name).catch((error: Error) => ({ ...NOTHING, error }));
    if (pass.error !== undefined && isOutage(pass.error)) throw pass.error;
    return pass;
  });
}

async function deliverUpwards(queue: string, deliver: (queue: string) => Promise<DeliveryPass>): Promise<void> {
  const queues = new Set([queue]);
  let passes = 0;
  for (const name of queues) {
    queues.delete(name);
    const pass = await deliver(name);
    if (++passes === FLUSH_PASSES_MAX) return;
    for (const further of pass.further) queues.add(further);
  }
}

/** Enough for a failure to climb the deepest flow. */
const FLUSH_PASSES_MAX = 1000;

/** A pass over an empty signal list. */
const NOTHING: DeliveryPass = Object.freeze({
  delivered: 0,
  repeated: 0,
  bad: 0,
  left: 0,
  error: undefined,
  further: [],
});

/** Entries per delivery batch. */
const ENTRIES_AT_ONCE = 100;

class Pass {
  delivered = 0;
  repeated = 0;
  bad = 0;
  stays = 0;
  error: Error | undefined;
  readonly further = new Set<Bytes>();
  readonly #engine: Engine;
  readonly #flows: Flows;
  readonly #queue: string;
  /** Unreachable queues, skipped for the remainder of the pass. */
  readonly #unreachable = new Set<Bytes>();
  /** The entries of the current batch that are to be removed. */
  readonly #finished: Record<"done" | "bad", Bytes[]> = { done: [], bad: [] };

  constructor(engine: Engine, queue: string) {
    this.#engine = engine;
    this.#flows = new Flows(engine);
    this.#queue = queue;
  }

  async deliver(entries: readonly Bytes[]): Promise<void> {
    const signals: Signal[] = [];
    for (const entry of entries) {
      const signal = outboxEntry(entry);
      if (signal === undefined) this.#finished.bad.push(entry);
      else signals.push({ ...signal, entry });
    }
    const sent = [...Map.groupBy(signals, ({ queue }) => queue)].flatMap(([queue, ofQueue]) =>
      groupsOfSteps(ofQueue, stepOf).map((group) => this.#deliverGroup(queue, group)),
    );
    await Promise.all(sent);
    const [done, bad] = [this.#finished.done.splice(0), this.#finished.bad.splice(0)];
    this.delivered += done.length;
    this.bad += bad.length;
    this.stays += entries.length - done.length - bad.length;
    if (done.length > 0) this.repeated += done.length - (await this.#flows.clear(this.#queue, "done", done));
    if (bad.length > 0) await this.#flows.clear(this.#queue, "bad", bad);
  }

  /** Delivers the signals for one queue in one call. If the server rejects it, single calls isolate the cause. */
  async #deliverGroup(queue: Bytes, signals: readonly Signal[]): Promise<void> {
    if (isNodeDown(this.#engine, baseKey(queue))) {
      // Waiting for the calls to time out would hold up the signals for other queues.
      const error = new EchoMQError("disconnected", `The cluster primary of queue ${quote(textOf(queue))} is down.`);
      return this.#postpone(queue, error);
    }
    if (signals.length > 1 && !this.#unreachable.has(queue)) {
      const steps = mergedSteps(signals);
      try {
        const replies = await sendSteps(this.#engine, { command: "FEDIT", queue: textOf(queue) }, steps);
        if (steps.some(([name], at) => name === "fail" && decodeFfailReply(replies[at]) === "further"))
          this.further.add(queue);
        this.#finished.done.push(...signals.map(({ entry }) => entry));
        return;
      } catch (error) {
        if (!isDamaged(error)) return this.#postpone(queue, error);
        this.further.add(queue);
      }
    }
    await Promise.all(signals.map((signal) => this.#deliverOne(signal)));
  }

  async #deliverOne(signal: Signal): Promise<void> {
    const { entry, queue } = signal;
    if (this.#unreachable.has(queue)) return;
    try {
      const sent =
        signal.kind === "done" ? this.#flows.deliver(textOf(queue), signal) : this.#flows.fail(textOf(queue), signal);
      if ((await sent) === "further") this.further.add(queue);
      this.#finished.done.push(entry);
    } catch (error) {
      if (isDamaged(error)) this.#finished.bad.push(entry);
      else this.#postpone(queue, error);
    }
  }

  /** Notes why entries for this queue stay in the list. */
  #postpone(queue: Bytes, error: unknown): void {
    this.error ??= error instanceof Error ? error : new EchoMQError("internal", causeText(error));
    if (isOutage(error) || isEchoMQError(error, "not_durable")) this.#unreachable.add(queue);
  }
}

/** Whether the server rejected a delivery because of the parent's keys, which a retry cannot fix. */
function isDamaged(error: unknown): boolean {
  return isEchoMQError(error, "refused") || isEchoMQError(error, "kind");
}

function stepOf(signal: OutboxEntry): FlowStep {
  const { parent, child } = signal;
  return signal.kind === "done"
    ? ["done", parent, child, signal.result]
    : ["fail", parent, child, signal.policy, signal.error];
}

/** Returns the signals' steps. Consecutive completions for one parent share a step. */
function mergedSteps(signals: readonly Signal[]): FlowStep[] {
  const steps: [string, ...Bytes[]][] = [];
  for (const signal of signals) {
    const last = steps.at(-1);
    if (signal.kind === "done" && last?.[0] === "done" && last[1] === signal.parent)
      last.push(signal.child, signal.result);
    else steps.push([...stepOf(signal)]);
  }
  return steps;
}
