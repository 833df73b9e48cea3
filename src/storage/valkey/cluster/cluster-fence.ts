/**
 * Runs the protocol version check in a cluster, where only one primary holds the version key (docs/protocol/fence.md).
 *
 * The other primaries must stay usable while that one is down, but never for a client of an unchecked version. So an
 * earlier result stands in: the engine's own, or else a marker that another client of the same version has left on the
 * node. The marker is an empty script with the version in a comment, because the script cache is the only storage that
 * belongs to a node and not to a hash slot. The check is repeated when the key's primary reconnects.
 */

import { createHash } from "node:crypto";
import { errorPrefix } from "../../../core/engine/rejection.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import type { RunCommand } from "../fence.ts";

/** Dependencies of {@link ClusterFence}. */
export interface ClusterFenceOptions {
  readonly wireVersion: string;
  /** Checks the version key through `runCommand`. Rejects like `passFence`. */
  readonly check: (runCommand: RunCommand) => Promise<void>;
  /** Resolves to a way to query the key's primary, or to `undefined` if it is unreachable. */
  readonly reachOwner: (askedAddress: string) => Promise<RunCommand | undefined>;
}

/** The version check of one engine. */
export class ClusterFence {
  readonly #options: ClusterFenceOptions;
  readonly #marker: string;
  #passedBy: "key" | "marker" | undefined;

  constructor(options: ClusterFenceOptions) {
    this.#options = options;
    this.#marker = `-- EchoMQ version check passed: ${encodeURIComponent(options.wireVersion)}\nreturn 1`;
  }

  /** Resolves if the session behind `runCommand`, which is connected to `address`, may be used. */
  async pass(runCommand: RunCommand, address: string): Promise<void> {
    try {
      await this.#options.check(runCommand);
      this.#passedBy = "key";
    } catch (error) {
      if (!isOnAnotherNode(error)) throw error;
      if (await this.#passesOnOwner(address)) this.#passedBy = "key";
      else if (this.#passedBy !== undefined) return;
      else if (await this.#hasMarker(runCommand)) this.#passedBy ??= "marker";
      else throw error;
    }
  }

  /** Leaves the marker on a node, if this engine has read the key. A user who may not load scripts leaves none. */
  mark(runCommand: RunCommand): void {
    if (this.#passedBy !== "key") return;
    // From Valkey 9.2, a full server refuses the load, but caches a script that it runs.
    runCommand(["SCRIPT", "LOAD", this.#marker])
      .catch((error: unknown) =>
        isEchoMQError(error, "out_of_memory") ? runCommand(["EVAL_RO", this.#marker, "0"]) : null,
      )
      .catch(() => null);
  }

  /** Resolves to false if the key's primary does not answer. */
  async #passesOnOwner(askedAddress: string): Promise<boolean> {
    const owner = await this.#options.reachOwner(askedAddress);
    if (owner === undefined) return false;
    try {
      await this.#options.check(owner);
      return true;
    } catch (error) {
      if (isEchoMQError(error, "disconnected") || isEchoMQError(error, "timeout")) return false;
      throw error;
    }
  }

  async #hasMarker(runCommand: RunCommand): Promise<boolean> {
    const sha = createHash("sha1").update(this.#marker).digest("hex");
    // A read-only user has only the first command, and Redis 6.2 only the second.
    const reply = runCommand(["EVALSHA_RO", sha, "0"]).catch(() => runCommand(["EVALSHA", sha, "0"]));
    return (await reply.catch(() => null)) === 1;
  }
}

function isOnAnotherNode(error: unknown): boolean {
  if (!isEchoMQError(error, "server_busy")) return false;
  const word = errorPrefix(error.message);
  return word === "MOVED" || word === "ASK";
}
