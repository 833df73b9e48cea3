/**
 * Gives scripts new digests after each `SCRIPT FLUSH`.
 *
 * Suppose that two calls are in flight during a flush, and another process reloads their script between them. The first
 * call would fail and be resent, while the second runs ahead of it. So no client reloads a digest that was flushed: it
 * appends the server's flush count to the script as a comment. All clients read the same count, so the server still
 * holds one copy of each script.
 */

import { createHash } from "node:crypto";
import type { Reply } from "../../../core/engine/engine.ts";
import { type CallHead, scriptHead } from "./call.ts";
import type { LoadableScript } from "./pending-call.ts";

/** The scripts that one session uses. */
export class ScriptGeneration {
  #flushCount = 0;
  /** By the digest of the original script. */
  readonly #scripts = new Map<string, LoadableScript>();

  /** Takes the reply to `INFO commandstats`, and returns whether the digests have changed. */
  update(statistics: Reply): boolean {
    const count = Number(/^cmdstat_script\|flush:calls=(\d+)/m.exec(String(statistics))?.[1] ?? 0);
    if (count === this.#flushCount) return false;
    this.#flushCount = count;
    this.#scripts.clear();
    return true;
  }

  /** Returns the script to load instead of `original`. */
  scriptFor(original: LoadableScript): LoadableScript {
    if (this.#flushCount === 0) return original;
    let script = this.#scripts.get(original.sha);
    if (script === undefined) {
      const text = `${original.text}\n-- flush ${this.#flushCount}\n`;
      script = { text, sha: createHash("sha1").update(text, "latin1").digest("hex") };
      this.#scripts.set(original.sha, script);
    }
    return script;
  }

  /** Returns `head` with the current digest of `original`, unless it is a native command. */
  headFor(head: CallHead, original: LoadableScript): CallHead {
    if (head.sha === undefined) return head;
    const { sha } = this.scriptFor(original);
    return sha === head.sha ? head : scriptHead(sha, head.name === "evalsha_ro");
  }
}
