/**
 * Keeps a key of the wrong type from breaking the views that come across it. They read it as absent, and every page
 * says which keys are left out. Actions and the doctor see the store as it is.
 */

import { createContextSlot } from "../../core/engine/context-ports.ts";
import type { Engine, Reply } from "../../core/engine/engine.ts";
import { withMember } from "../../core/engine/engine-view.ts";
import { isRejectedFor } from "../../core/engine/rejection-reason.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { baseKey, jobKey, queueKey } from "../../protocol/key.ts";
import { PLACEHOLDER_ID } from "../../protocol/shared-values.ts";

/** A key stays listed for longer than the views wait between two reads. */
const LISTED_MS = 30_000;
const KEYS_MAX = 5;

const queueOf = (key: string): string => /^emq:\{([^}]+)\}:/.exec(key)?.[1] ?? "";

export class DamagedKeys {
  /** Acts as the given engine does, except in {@link leaveOut}. */
  readonly engine: Engine;
  readonly #isViewing = createContextSlot<true>();
  /** When each key was last read, the latest last. */
  readonly #readAt = new Map<string, number>();

  constructor(engine: Engine) {
    const command: Engine["command"] = (parts, nodeKey) =>
      this.#ifWrongType(engine.command(parts, nodeKey), parts, (key, queue) => {
        this.#note(textOf(key));
        // The server knows each command's reply for a key that does not exist.
        return engine.command(parts.with(parts.indexOf(key), bytesOf(queueKey(queue, "absent"))), nodeKey);
      });
    const act: Engine["act"] = (name, keys, args, isLast) => {
      const reply = engine.act(name, keys, args, isLast);
      return this.#ifWrongType(reply, keys, (_, queue) => {
        // A script does not say which key it has failed at. `SREAD` reads one job's steps, and the others read many.
        this.#note(baseKey(queue));
        if (name !== "SREAD") return reply;
        return engine.act(
          name,
          keys.with(0, bytesOf(jobKey(queue, PLACEHOLDER_ID))),
          args.with(0, PLACEHOLDER_ID),
          isLast,
        );
      });
    };
    this.engine = withMember(withMember(engine, "command", command), "act", act);
  }

  /** Runs the reads of a view. */
  leaveOut<Result>(read: () => Result): Result {
    return this.#isViewing.run(true, read);
  }

  /** The keys that views have left out lately, by queue. A queue has none if they are not known. */
  list(): { queue: string; keys: string[] }[] {
    const since = this.engine.ports.clock.now() - LISTED_MS;
    const keys = [...this.#readAt].flatMap(([key, at]) => (at > since ? key : []));
    const byQueue = Map.groupBy(keys.sort(), queueOf);
    return [...byQueue].map(([queue, own]) => ({ queue, keys: own.filter((key) => key !== baseKey(queue)) }));
  }

  /** Call this after a change, which may have repaired them. */
  forget(): void {
    this.#readAt.clear();
  }

  #ifWrongType(
    reply: Promise<Reply>,
    parts: readonly Bytes[],
    instead: (key: Bytes, queue: string) => Promise<Reply>,
  ): Promise<Reply> {
    if (!this.#isViewing.getStore()) return reply;
    return reply.catch((error: unknown) => {
      const key = parts.find((part) => queueOf(part) !== "");
      if (key === undefined || !isRejectedFor(error, "wrong_type")) throw error;
      return instead(key, queueOf(textOf(key)));
    });
  }

  #note(key: string): void {
    this.#readAt.delete(key);
    this.#readAt.set(key, this.engine.ports.clock.now());
    for (const old of [...this.#readAt.keys()].slice(0, -KEYS_MAX)) this.#readAt.delete(old);
  }
}

/** A rejection handler for a part that a view can do without. Rethrows other errors. */
export function ifWrongType(error: unknown): undefined {
  if (!isRejectedFor(error, "wrong_type")) throw error;
}

/** Words the server's `WRONGTYPE` for an operator. It remains where a script or an action meets such a key. */
export function asDamage<Failure>(error: Failure): Failure | EchoMQError {
  if (!isRejectedFor(error, "wrong_type")) return error;
  const message = "A key of this queue has the wrong type. The queue's Doctor tab finds and repairs it.";
  return new EchoMQError("queue_unsound", message, { cause: error });
}
