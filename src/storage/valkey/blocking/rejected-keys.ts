/**
 * Temporarily excludes keys that the server rejects in a blocking command, so that one bad key cannot stall the rest.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
import type { RunCommand } from "../fence.ts";

/** How long a rejected key is excluded, in ms. */
const EXCLUDE_MS = 30_000;

/** Dependencies of {@link RejectedKeys}. */
export interface RejectedKeysOptions {
  readonly clock: Clock;
  /** Runs a command on the command socket. */
  readonly run: RunCommand;
  /** A length command that fails for an unusable key. */
  readonly probe: "LLEN" | "XLEN";
  /** Called when a key's exclusion expires. */
  readonly onOver: () => void;
}

/** The excluded keys of one blocking socket. */
export class RejectedKeys {
  readonly #options: RejectedKeysOptions;
  /** Expiry times, by the client clock. */
  readonly #until = new Map<Bytes, number>();

  constructor(options: RejectedKeysOptions) {
    this.#options = options;
  }

  has(key: Bytes): boolean {
    return this.#until.has(key);
  }

  /** Removes expired exclusions. */
  review(): void {
    const now = this.#options.clock.now();
    for (const [key, until] of this.#until) if (until <= now) this.#until.delete(key);
  }

  /** Probes the keys and excludes those that the server rejects. */
  find(keys: Iterable<Bytes>): void {
    const { run, probe } = this.#options;
    for (const key of keys) run([probe, key]).catch((error: EchoMQError) => this.#setAside(key, error));
  }

  #setAside(key: Bytes, error: EchoMQError): void {
    if (error.code !== "refused" && error.code !== "permission") return;
    const { clock, onOver } = this.#options;
    this.#until.set(key, clock.now() + EXCLUDE_MS);
    clock.after(EXCLUDE_MS, onOver, { background: true });
  }
}
