/**
 * Gives an embedded engine the `maxmemory` of a server, so that a full one can be tested on virtual time.
 *
 * It refuses a little more than Valkey, which also accepts an awaited message and the `EXPECT` of a `step.call`.
 */

import type { Engine } from "../../src/core/engine/engine.ts";

const ADDING = new Set(["ADMIT", "CHILD", "EXPECT", "FADD", "FLOW", "HOLD", "SSEND"]);

/** A call that the full server has accepted. `share` is how full the server was before it. */
export interface Overdraft {
  readonly command: string;
  readonly queue: string;
  readonly share: number;
  /** The parent of an `EXPECT`. */
  readonly parent: string | undefined;
}

export class SimulatedMemory {
  maxBytes = 1_000_000;
  /**
   * The used share of `maxBytes`. From 1, adds are refused. Each overdraft raises it, if `grows` is set, and a
   * child's record by about 100 bytes.
   */
  share = 0.5;
  grows = false;
  /** The share after an `EXPECT` has passed the full server, as if other children's results had arrived. */
  shareAfterRecord: number | undefined;
  /** Replaces the reply to `INFO memory`. */
  info: string | undefined;
  /** Whether the calls of producers are accepted anyway. Those of running jobs have a time limit, or are `EXPECT`. */
  sparesProducers = false;
  readonly overdrafts: Overdraft[] = [];
  readonly refusedAtShares = new Set<number>();
  infoReads = 0;

  /** `EchoMQError` is the class of the build that `engine` is from. */
  constructor(engine: Engine, EchoMQError: new (code: "out_of_memory", message: string) => Error) {
    const [act, command] = [engine.act.bind(engine), engine.command.bind(engine)];
    // An engine that is in memory has no figures, and a worker on a folder would delete history.
    Object.defineProperty(engine, "isInMemory", { value: undefined, configurable: true });
    engine.act = (name, keys, args) => {
      if (this.#admits(name, keys, args)) return act(name, keys, args);
      this.refusedAtShares.add(this.share);
      return Promise.reject(
        new EchoMQError("out_of_memory", "OOM command not allowed when used memory > 'maxmemory'."),
      );
    };
    engine.command = (words, ...rest) => {
      if (words[0] !== "INFO" || words[1] !== "memory") return command(words, ...rest);
      this.infoReads += 1;
      return Promise.resolve(
        this.info ?? `used_memory:${Math.round(this.share * this.maxBytes)}\nmaxmemory:${this.maxBytes}`,
      );
    };
  }

  #admits(command: string, keys: readonly string[], args: readonly string[]): boolean {
    if (this.share < 1 || !ADDING.has(command)) return true;
    if (args[0] === "overdraw") {
      const parent = command === "EXPECT" ? args[2] : undefined;
      this.overdrafts.push({ command, queue: /\{(.*)\}/.exec(keys[0]!)![1]!, share: this.share, parent });
      if (parent !== undefined) this.share = this.shareAfterRecord ?? this.share;
      if (this.grows)
        this.share += (args.join("").length + (command === "EXPECT" ? 16 * args.length : 0)) / this.maxBytes;
      return true;
    }
    if (command === "FADD" && args[2] === "call") return true;
    return this.sparesProducers && args[0] !== "until" && (command !== "EXPECT" || args[1] === "");
  }
}
