/**
 * The registry of queue names.
 *
 * Queues register on their first add and when a worker starts, so listing needs no key scan. A scan finds queues of
 * clients that do not register.
 */

import { ifDenied } from "../../core/engine/connection-errors.ts";
import type { Engine } from "../../core/engine/engine.ts";
import { unlessNodeDown } from "../../core/engine/node-status.ts";
import { type AbortOptions, signalOf } from "../../core/support/abort.ts";
import { assertBoolean, assertKnownOptions, nearestName } from "../../core/support/option-check.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { baseKey } from "../../protocol/key.ts";
import { EVERY_QUEUE, QUEUES_KEY } from "../../protocol/key-names.ts";
import { quote } from "../../protocol/quote.ts";
import { KEY_TYPES } from "../../protocol/registry.generated.ts";
import { keyPages, keyPagesEverywhere, namePages } from "./key-pages.ts";

/** The singleton key types. */
export const SINGLE_TYPES = KEY_TYPES.filter((type) => !type.includes("<"));

/** Options for listing queues. */
export interface QueueNamesOptions extends AbortOptions {
  /** Also scans all keys. Default `false`: scans only if the registry is empty. `never` suits polling. */
  readonly scan?: boolean | "never";
}

/**
 * Returns all queue names in byte order.
 *
 * @throws EchoMQError `unknown_option`, `invalid_option`.
 */
export async function readQueueNames(engine: Engine, options: QueueNamesOptions = {}): Promise<string[]> {
  assertKnownOptions(options, { owner: "queues", known: ["scan", "signal"] });
  const { scan = false } = options;
  if (scan !== "never") assertBoolean(scan, "scan");
  const signal = signalOf(options);
  const names = new Set<Bytes>();
  for await (const page of namePages(engine, QUEUES_KEY, "set")) for (const name of page) names.add(name);
  if (scan === true || (scan === false && names.size === 0)) {
    for await (const page of keyPagesEverywhere(engine, `${EVERY_QUEUE}*`)) {
      signal?.throwIfAborted();
      for (const key of page) {
        // A named limiter has a hash tag too.
        const name = /^emq:\{([^{}\0]+)\}:(?!permits(?::|$))/s.exec(key)?.[1];
        if (name !== undefined) names.add(name);
      }
    }
  }
  return [...names].sort().map((name) => textOf(name));
}

/**
 * Whether a queue is registered or has any key. Scans only as a last resort.
 */
export async function queueExists(engine: Engine, queue: string): Promise<boolean> {
  if ((await isListed(engine, queue)) || (await hasQueueKeys(engine, queue))) return true;
  for await (const page of keyPages(engine, baseKey(bytesOf(queue)))) if (page.length > 0) return true;
  return false;
}

/** Whether any of a queue's singleton keys exists. The producer's ACL is enough. */
export async function hasQueueKeys(engine: Engine, queue: string): Promise<boolean> {
  const base = baseKey(bytesOf(queue));
  return (await engine.command(["EXISTS", ...SINGLE_TYPES.map((type) => base + type)])) !== 0;
}

/** Whether a queue is registered. False if ACL permissions deny reading the registry, or its primary is down. */
async function isListed(engine: Engine, queue: string): Promise<boolean> {
  const read = () => engine.command(["SISMEMBER", QUEUES_KEY, bytesOf(queue)]).catch(ifDenied);
  return (await unlessNodeDown(engine, QUEUES_KEY, read)) === 1;
}

/**
 * Rejects an unknown queue, which would otherwise look empty or export as an empty backup. Passes if ACL permissions
 * prevent the check.
 *
 * @throws EchoMQError `queue_absent` with the closest existing name.
 */
export async function assertQueueExists(engine: Engine, queue: string): Promise<void> {
  if ((await queueExists(engine, queue).catch(ifDenied)) ?? true) return;
  const names = (await readQueueNames(engine).catch(ifDenied)) ?? [];
  // The operator ACL allows SSCAN but not SISMEMBER.
  if (names.includes(queue)) return;
  const nearest = nearestName(queue, names);
  const advice = nearest === undefined ? "list the queues with echomq queues" : `did you mean ${quote(nearest)}?`;
  throw new EchoMQError("queue_absent", `There is no queue ${quote(queue)}: ${advice}`, {
    details: { queue, ...(nearest === undefined ? {} : { nearest }) },
  });
}

/** Minimum interval between registrations of a name. */
const NOTE_EVERY_MS = 60_000;

/**
 * Registers queue names on a best-effort basis. Repeats, because another process may obliterate a queue in use.
 */
export class NamedQueues {
  readonly #engine: Engine;
  /** The local time of the last registration, one entry per queue used. */
  readonly #notedAt = new Map<string, number>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  note(queue: string): void {
    const { clock, logger } = this.#engine.ports;
    const now = clock.now();
    const notedAt = this.#notedAt.get(queue);
    if (notedAt !== undefined && Math.abs(now - notedAt) < NOTE_EVERY_MS) return;
    this.#notedAt.set(queue, now);
    this.#engine.command(["SADD", QUEUES_KEY, bytesOf(queue)]).catch((error: unknown) => {
      logger.debug("Could not register the queue in {emq}:queues", { queue, error });
    });
  }

  /** Makes the next add register the queue name again. */
  forget(queue: string): void {
    this.#notedAt.delete(queue);
  }
}
