/**
 * Delivers child outcomes (signals) from a queue's outbox to parents in other queues.
 *
 * Delivery is idempotent and entries are removed by value afterwards, so crashes and concurrent relays are safe.
 * Malformed entries are set aside. Undeliverable ones stay without blocking other queues.
 */

import { isOutage } from "../../core/engine/connection-errors.ts";
import type { Engine } from "../../core/engine/engine.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { Flows } from "./flow-commands.ts";
import { type OutboxEntry, outboxEntry } from "./outbox-entry.ts";

/** The result of one pass over an outbox. */
export interface DeliveryPass {
  /** Delivered entries, including duplicates. */
  readonly delivered: number;
  /** Entries moved to `flow:outbox:bad` because they or their parent's keys are damaged. */
  readonly bad: number;
  /** Entries remaining after the pass, both new and undeliverable. */
  readonly left: number;
  /** The first delivery error, if any. */
  readonly error: Error | undefined;
  /** Queues that gained outbox entries because this pass failed a parent that has parents of its own. */
  readonly further: readonly string[];
}

/** The outcome for one entry. */
interface Delivery {
  readonly entry: Bytes;
  readonly outcome: "done" | "bad" | "stays";
}

/**
 * Delivers up to `limit` entries. Entries added meanwhile wait for the next pass.
 *
 * @throws EchoMQError when the outbox itself cannot be read.
 */
export async function deliverSignals(engine: Engine, queue: string, limit: number): Promise<DeliveryPass> {
  const outbox = `${new QueueKeys(queue).base}flow:outbox`;
  const length = numberReply(await engine.command(["LLEN", outbox]));
  if (length === 0) return NOTHING;
  const pass = new Pass(engine, queue);
  for (let seen = 0; seen < length && pass.delivered + pass.bad < limit; ) {
    // Skip the undeliverable entries at the head.
    const from = pass.stays;
    const size = Math.min(limit - pass.delivered - pass.bad, length - seen, ENTRIES_AT_ONCE);
    const entries = listOf(await engine.command(["LRANGE", outbox, String(from), String(from + size - 1)]));
    if (entries.length === 0) break;
    seen += entries.length;
    await pass.deliver(entries.map((entry) => bytesReply(entry)));
  }
  const left = numberReply(await engine.command(["LLEN", outbox]));
  const { delivered, bad, error } = pass;
  return { delivered, bad, left, error, further: [...pass.further].map((name) => textOf(name)) };
}

/** A pass over an empty outbox. */
const NOTHING: DeliveryPass = Object.freeze({ delivered: 0, bad: 0, left: 0, error: undefined, further: [] });

/** Entries per delivery batch. */
const ENTRIES_AT_ONCE = 100;

class Pass {
  delivered = 0;
  bad = 0;
  stays = 0;
  error: Error | undefined;
  readonly further = new Set<Bytes>();
  readonly #flows: Flows;
  readonly #queue: string;
  /** Unreachable queues, skipped for the remainder of the pass. */
  readonly #away = new Set<Bytes>();

  constructor(engine: Engine, queue: string) {
    this.#flows = new Flows(engine);
    this.#queue = queue;
  }

  async deliver(entries: readonly Bytes[]): Promise<void> {
    const deliveries = await Promise.all(entries.map((entry) => this.#deliverOne(entry)));
    await this.#clear("done", deliveries);
    await this.#clear("bad", deliveries);
  }

  async #clear(outcome: "done" | "bad", deliveries: readonly Delivery[]): Promise<void> {
    const entries = deliveries.filter((delivery) => delivery.outcome === outcome).map(({ entry }) => entry);
    if (entries.length > 0) await this.#flows.clear(this.#queue, outcome, entries);
  }

  async #deliverOne(entry: Bytes): Promise<Delivery> {
    const signal = outboxEntry(entry);
    if (signal === undefined) return this.#setAside(entry);
    if (this.#away.has(signal.queue)) return this.#leave(entry);
    try {
      if ((await this.#send(signal)) === "further") this.further.add(signal.queue);
      this.delivered += 1;
      return { entry, outcome: "done" };
    } catch (error) {
      // Retrying cannot fix damaged parent keys.
      if (isEchoMQError(error, "refused") || isEchoMQError(error, "kind")) return this.#setAside(entry);
      this.error ??= error instanceof Error ? error : new EchoMQError("internal", causeText(error));
      if (isOutage(error)) this.#away.add(signal.queue);
      return this.#leave(entry);
    }
  }

  async #send(signal: OutboxEntry): Promise<"counted" | "idle" | "further"> {
    const { queue, parent, child } = signal;
    return signal.kind === "done"
      ? await this.#flows.deliver(textOf(queue), { parent, child, result: signal.result })
      : await this.#flows.fail(textOf(queue), { parent, child, policy: signal.policy, error: signal.error });
  }

  #setAside(entry: Bytes): Delivery {
    this.bad += 1;
    return { entry, outcome: "bad" };
  }

  #leave(entry: Bytes): Delivery {
    this.stays += 1;
    return { entry, outcome: "stays" };
  }
}
