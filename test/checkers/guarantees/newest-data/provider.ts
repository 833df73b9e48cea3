/** The provider of a program. It judges each call as it arrives. */

import type { Check } from "../../runner/checker.ts";
import type { Stage } from "../../runner/stage.ts";
import type { Action } from "./program.ts";

/** One edit of a contact. Versions count up across all contacts. */
export interface Edit extends Pick<Action, "contact" | "trouble" | "troubledCalls"> {
  readonly version: number;
}

const RETRY_AFTER_MS = 1000;

/** The server's clock counts whole milliseconds. */
const ROUNDING_MS = 2;

export class Provider {
  /** By contact, the version that it has stored. */
  readonly stored = new Map<number, number>();
  /** By contact, the end of its `Retry-After`. */
  readonly opensAt = new Map<number, number>();
  isHealed = false;
  readonly #stage: Stage;
  readonly #check: Check;
  readonly #newest = new Map<number, number>();
  readonly #versionsByKey = new Map<string, number>();
  readonly #callCounts = new Map<number, number>();

  constructor(stage: Stage, check: Check) {
    this.#stage = stage;
    this.#check = check;
  }

  /** `key` is the idempotency key. With `isStopping`, the job will not wait as it is asked to. */
  push({ contact, version, trouble, troubledCalls }: Edit, key: string, isStopping: boolean): void {
    const { api, now } = this.#stage;
    const newest = this.#newest.get(contact) ?? 0;
    this.#check("oldDataNeverRunsLast", version >= newest, `version ${version} ran after ${newest}`);
    this.#newest.set(contact, Math.max(version, newest));
    const keyed = this.#versionsByKey.getOrInsert(key, version);
    this.#check("eachVersionHasItsOwnId", keyed === version, `version ${version} came with the ID of ${keyed}`);
    const earlyMs = (this.opensAt.get(contact) ?? 0) - now();
    this.#check("aProvidersWaitIsKept", earlyMs <= ROUNDING_MS, `version ${version} came ${earlyMs} ms early`);

    const count = (this.#callCounts.get(version) ?? 0) + 1;
    this.#callCounts.set(version, count);
    const fate = this.isHealed || count > troubledCalls ? "none" : trouble;
    if (fate === "down") throw new Error("HTTP 503");
    if (fate === "rejects") throw new api.UnrecoverableError("HTTP 400");
    if (fate === "429" && count === 1) {
      if (!isStopping) this.opensAt.set(contact, now() + RETRY_AFTER_MS);
      throw api.snooze(new Headers({ "retry-after": String(RETRY_AFTER_MS / 1000) }));
    }
    this.stored.set(contact, version);
    if (fate === "loses the reply") throw new Error("The socket hung up");
  }
}
