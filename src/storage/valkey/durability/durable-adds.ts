/**
 * Delays the reply to every kind of add until its write is durable.
 *
 * Adds still travel on the shared command socket, so they keep their order relative to other calls.
 */

import type { Ports } from "../../../core/engine/ports.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
import type { Verb } from "../../../protocol/verbs.generated.ts";
import type { CallEnd } from "../call/pending-call.ts";
import type { Client, Session } from "../client-types.ts";
import { Confirmer, lostBeforeConfirmation } from "./confirmer.ts";
import type { Durability } from "./requirement.ts";

/** Commands that store new work for a caller. `FIRE` is not one: if it is lost, its occurrence is still due. */
const ADDS: ReadonlySet<string> = new Set<Verb | "XADD">([
  "ADMIT",
  "PUT",
  "RELAY",
  "ENQUEUE",
  "GENQUEUE",
  "SCHEDULE",
  "FLOW",
  "HOLD",
  "CHILD",
  "EXPECT",
  "REPEAT",
  "FIRENOW",
  "XADD",
]);

/** One {@link Confirmer} for each command session of an engine. */
export class DurableAdds {
  readonly #durability: Durability;
  readonly #ports: Ports;
  readonly #confirmers = new Map<Session | undefined, Confirmer>();

  constructor(durability: Durability, ports: Ports) {
    this.#durability = durability;
    this.#ports = ports;
  }

  /** Calls that have a reply and wait for confirmation. */
  get pendingCount(): number {
    return [...this.#confirmers.values()].reduce((sum, confirmer) => sum + confirmer.pendingCount, 0);
  }

  onUp(session: Session, client: Client): void {
    this.#confirmers.set(session, new Confirmer({ durability: this.#durability, ports: this.#ports, session, client }));
  }

  onDown(session: Session, cause: unknown): void {
    void this.#confirmers.get(session)?.close(lostBeforeConfirmation(cause));
    this.#confirmers.delete(session);
  }

  /** Applies {@link confirming} if the command is an add. `key` is its first key. */
  guard(end: CallEnd, { command, key = "" }: { readonly command: string; readonly key: Bytes | undefined }): CallEnd {
    return ADDS.has(command) ? this.confirming(end, key) : end;
  }

  /** Wraps `end` so that it succeeds only after the server that replied has confirmed durability. */
  confirming(end: CallEnd, key: Bytes): CallEnd {
    const onFailed = (error: EchoMQError): void => end.onFailed(error);
    return {
      onFailed,
      onDone: (reply, session) => {
        const confirmer = this.#confirmers.get(session);
        if (confirmer === undefined) return onFailed(lostBeforeConfirmation("the connection closed"));
        // The queue's own prefix keeps the marker in its hash slot and within its ACL pattern.
        const markerKey = `${key.slice(0, key.indexOf("}") + 1)}:durable`;
        confirmer.confirm(markerKey).then(() => end.onDone(reply), onFailed);
      },
    };
  }

  async close(reason: EchoMQError): Promise<void> {
    await Promise.all([...this.#confirmers.values()].map((confirmer) => confirmer.close(reason)));
  }
}
