/**
 * Warns when an `idempotencyKey` drops a job because a job of another name has used it. The key covers the queue here,
 * but only one task in Trigger.dev, where the option comes from.
 *
 * The server replies with the first job's ID. Its name comes from the recent adds, or else from the job if it exists.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { NAME_DEFAULT } from "../../core/support/defaults.ts";
import type { MistakeLog } from "../../core/support/mistake-log.ts";
import { textOf } from "../../protocol/bytes.ts";
import { quote } from "../../protocol/quote.ts";
import { jobKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { AddedJob } from "./job.ts";

/** How many of the latest adds are remembered. */
const RECENT_MAX = 1000;

/** How many names are read at once. A repeated bulk of 100,000 jobs is only sampled. */
const LOOKUPS_MAX = 100;

/** Watches the adds with an `idempotencyKey` of one queue object or worker. */
export class SharedKeyWatch {
  readonly #engine: Engine;
  readonly #mistakes: MistakeLog;
  /** Job names by queue and ID, oldest first. */
  readonly #recent = new Map<string, string>();
  readonly #lookups = new Set<Promise<void>>();

  constructor(engine: Engine, mistakes: MistakeLog) {
    this.#engine = engine;
    this.#mistakes = mistakes;
  }

  /** Takes the result of an add. It never delays or fails that add. */
  note(queue: string, { id, name, outcome }: Pick<AddedJob, "id" | "name" | "outcome">): void {
    if (this.#mistakes.isSilenced("shared_idempotency_key")) return;
    const key = id + queue;
    if (outcome === "added") {
      this.#recent.set(key, name);
      if (this.#recent.size > RECENT_MAX) this.#recent.delete(this.#recent.keys().next().value ?? key);
    }
    if (outcome !== "deduplicated") return;
    if (this.#recent.has(key)) this.#compare(name, this.#recent.get(key));
    else if (this.#lookups.size < LOOKUPS_MAX) {
      const lookup = this.#readName(queue, id)
        .then((firstName) => this.#compare(name, firstName))
        .catch(() => {})
        .finally(() => this.#lookups.delete(lookup));
      this.#lookups.add(lookup);
    }
  }

  /** Resolves when the adds so far are checked, so that a short script gets its warning before it disconnects. */
  async idle(): Promise<void> {
    await Promise.all(this.#lookups);
  }

  async #readName(queue: string, id: string): Promise<string | undefined> {
    const key = jobKey(new QueueKeys(queue).base, id);
    const [state, name = null] = listOf(await this.#engine.command(["HMGET", key, "state", "name"]));
    if (state === null) return undefined;
    return name === null ? NAME_DEFAULT : textOf(bytesReply(name));
  }

  #compare(name: string, firstName: string | undefined): void {
    if (firstName === undefined || firstName === name) return;
    const problem =
      `a job ${quote(name)} was dropped, because a job ${quote(firstName)} has used its idempotencyKey. ` +
      "A key covers the whole queue, so put the job's name in it.";
    this.#mistakes.warn("shared_idempotency_key", problem, name);
  }
}
