/**
 * Applies an action at most once, and only to the state that its page showed. Processes share only the store.
 *
 * A request claims its ID and leaves its reply under it, so a repeat gets that reply. Actions on one subject take
 * turns, and each compares the subject's facts with those that its page saw.
 *
 * A full server refuses these keys, but its operator must still be able to remove jobs. Then the comparison is enough,
 * because that server also refuses the actions that add a job, which have nothing to compare.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { sleep } from "../../core/support/sleep.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { ACTION_PREFIX } from "../../protocol/key-names.ts";
import type { Endpoint, Services } from "./api/endpoint.ts";
import { assertUnchanged, digest, type Facts } from "./facts.ts";
import { isInDoubt } from "./in-doubt.ts";
import { JobChangedError } from "./job-condition.ts";

/** How long a form can stay open after a lost reply. */
const RECEIPT_MS = 24 * 3_600_000;

/** How long a crashed process blocks a subject. */
const TURN_MS = 30_000;

/** A request waits two seconds for a key that another one holds. */
const POLL_MS = 50;
const POLLS_MAX = 40;

/** A job that changes all the time must still be cancellable, so the try after these only compares just before. */
const GUARDED_TRIES_MAX = 5;

/** The receipt of a request that has no reply yet. */
const STARTED = "started";

/** What a page sends with an action's input. */
export interface Intent {
  /** It stays the same when the page repeats a request that got no reply. */
  readonly id: string;
  readonly seen: Facts;
}

/** An action and its parsed request. */
interface Attempt extends Intent {
  readonly action: Endpoint;
  readonly input: Record<string, unknown>;
}

/**
 * Returns the action's reply. That of a repeated request has `isReplay`.
 *
 * @throws EchoMQError `state` if a fact has changed, if it is another request's turn, or if this request has been
 *   sent before and its outcome is unknown.
 */
export async function applyOnce(services: Services, attempt: Attempt): Promise<object> {
  const { engine, directory } = services;
  const { action, input, id, seen } = attempt;
  // An action on several queues names the one that stores its receipt.
  const queue = await directory.get(String(input["queue"] ?? input["home"]));
  const prefix = new QueueKeys(queue.name).base + ACTION_PREFIX;
  const receipt = { key: prefix + id, value: STARTED, ms: RECEIPT_MS };
  const earlier = await claim(engine, receipt, (value) => value !== STARTED);
  if (earlier === STARTED)
    throw new EchoMQError("state", "Your earlier request may have been applied. Check that before you repeat it.");
  if (earlier !== undefined) return { ...(JSON.parse(textOf(earlier)) as object), isReplay: true };

  const { basis } = action;
  const subject = basis?.subject(input);
  const turn = subject === undefined ? undefined : { key: `${prefix}turn:${digest(subject)}`, value: id, ms: TURN_MS };
  let isRunning = false;
  let reply: object | undefined;
  try {
    if (turn !== undefined && (await claim(engine, turn, () => false)) !== undefined)
      throw new EchoMQError("state", "Another change is still being applied, so nothing was changed. Try again.");
    for (let tries = 0; reply === undefined; tries += 1) {
      const guarded = tries < GUARDED_TRIES_MAX ? await basis?.guard?.(queue, input, services) : undefined;
      if (basis !== undefined)
        assertUnchanged(seen, await basis.read(queue, input, { ...services, seen }), basis.describe);
      isRunning = true;
      reply = await action.run({ ...services, engine: guarded ?? engine, seen }, input).then(orEmpty, ifJobChanged);
      isRunning = false;
    }
  } catch (error) {
    // A write that has timed out may still arrive, so its keys stay.
    if (isRunning && isInDoubt(isEchoMQError(error) ? error.code : "internal")) throw withDoubt(error);
    await Promise.all([release(engine, receipt), release(engine, turn)]);
    throw error;
  }
  const stored = engine.command(["SET", receipt.key, bytesOf(JSON.stringify(reply)), "PX", String(RECEIPT_MS)]);
  // The action has been applied, whatever becomes of these.
  await Promise.all([stored.catch(() => {}), release(engine, turn)]);
  return reply;
}

interface Claim {
  readonly key: Bytes;
  readonly value: Bytes;
  readonly ms: number;
}

/** Sets a key once it is free. Returns another request's value if that is final, or has not gone in time. */
async function claim(
  engine: Engine,
  { key, value, ms }: Claim,
  isFinal: (held: Bytes) => boolean,
): Promise<Bytes | undefined> {
  for (let polls = 0; ; polls += 1) {
    const outcome = await engine.command(["SET", key, value, "NX", "PX", String(ms)]).catch(ifFull);
    if (outcome !== null && outcome !== "full") return undefined;
    const held = (await engine.command(["GET", key])) as Bytes | null;
    if (held === null && outcome === "full") return undefined;
    if (held !== null && (isFinal(held) || polls >= POLLS_MAX)) return held;
    await sleep(engine.ports.clock, POLL_MS);
  }
}

/** Deletes a key unless it has expired and belongs to another request. If that fails, it expires. */
async function release(engine: Engine, claimed: Claim | undefined): Promise<void> {
  if (claimed === undefined) return;
  const held = await engine.command(["GET", claimed.key]).catch(() => null);
  if (held === claimed.value) await engine.command(["DEL", claimed.key]).catch(() => {});
}

function orEmpty(reply: unknown): object {
  return reply ?? {};
}

function ifJobChanged(error: unknown): undefined {
  if (!(error instanceof JobChangedError)) throw error;
}

function ifFull(error: unknown): "full" {
  if (isEchoMQError(error, "out_of_memory")) return "full";
  throw error;
}

/** Says that the outcome is unknown, unless the action has said how far it got. */
function withDoubt(error: unknown): unknown {
  if (!isEchoMQError(error) || "applied" in error.details) return error;
  const { code, message, details } = error;
  return new EchoMQError(code, `The change may have been applied. ${message}`, { cause: error, details });
}
