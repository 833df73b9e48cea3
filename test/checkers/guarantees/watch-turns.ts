/** Shows a checker what its workers prefetch, so that it can require its programs to get that far. */

import type * as Api from "../../../src/index.ts";
import type { Target } from "../runner/target.ts";

/** The values of one job in the reply of `TURN`. */
const JOB_WIDTH = 8;

export interface SeenTurn {
  readonly args: readonly string[];
  /** The IDs of the jobs that it claimed beyond its free slots. */
  readonly prefetched: readonly string[];
  readonly isLongWindow: boolean;
}

/** Whether the arguments of a `TURN` end with the run of a long window. */
export function hasLongWindow(args: readonly string[]): boolean {
  return args.at(-3) === "I" || args.at(-3) === "Y";
}

/** Calls `onTurn` after each `TURN` of the engine. */
export function watchTurns(engine: Api.Engine, onTurn: (turn: SeenTurn) => void): void {
  const act = engine.act.bind(engine);
  const watched: Api.Engine["act"] = async (command, keys, args) => {
    const reply = await act(command, keys, args);
    if (command !== "TURN") return reply;
    const ids = (reply as string[][])[3].filter((_, at) => at % JOB_WIDTH === 0);
    onTurn({ args, prefetched: ids.slice(Number(args[2])), isLongWindow: hasLongWindow(args) });
    return reply;
  };
  Object.assign(engine, { act: watched });
}

/** The same for every store of a target. */
export function watchingTurns(target: Target, onTurn: (turn: SeenTurn) => void): Target {
  const open: Target["open"] = (seed) => {
    const store = target.open(seed);
    watchTurns(store.engine, onTurn);
    return store;
  };
  return { ...target, open };
}
