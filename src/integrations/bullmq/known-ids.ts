/** The EchoMQ IDs of the jobs that a session has seen lately. An alias can pass to another job, so each is a guess. */

import type { Bytes } from "../../protocol/bytes.ts";

const KNOWN_MAX = 1000;

export class KnownIds {
  /** Queues share the entries, because a wrong guess costs only a read. */
  readonly #byAlias = new Map<Bytes, Bytes>();

  guess(alias: Bytes): Bytes | undefined {
    return this.#byAlias.get(alias);
  }

  note(alias: Bytes, id: Bytes): void {
    if (this.#byAlias.size >= KNOWN_MAX) this.#byAlias.clear();
    this.#byAlias.set(alias, id);
  }
}
