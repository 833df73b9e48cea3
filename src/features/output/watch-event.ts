/** The public types of `queue.watch`. */

import type { BlockedState } from "../job/blocked-state.ts";
import type { StepKind, StepState } from "../steps/reading.ts";
import type { TailSignal } from "../stream/stream-tail.ts";

/** Options of `watch`. */
export interface WatchOptions {
  /** The `cursor` of the last event that you have handled. The output continues after it. Default: from its start. */
  readonly after?: string | undefined;
  /** Ends the watch, without an error. */
  readonly signal?: TailSignal | undefined;
}

/** A job's state, as its watchers see it. */
export type WatchedState = "pending" | "active" | "scheduled" | "awaiting_children" | "completed" | "dead";

/** Why a `scheduled` workflow is blocked. `error` is what keeps failing, or how the code does not match its steps. */
export type WatchedBlock = Pick<BlockedState, "reason" | "stopped"> & { readonly error: string };

/** A {@link WatchEvent} without its cursor. */
export type JobChange<Chunk = unknown, Result = unknown> =
  | { readonly type: "state"; readonly state: WatchedState; readonly blocked?: WatchedBlock }
  | { readonly type: "step"; readonly name: string; readonly kind: StepKind; readonly state: StepState }
  | { readonly type: "progress"; readonly progress: unknown }
  | { readonly type: "output"; readonly data: Chunk; readonly step: string | undefined; readonly part: string }
  | { readonly type: "reset"; readonly step: string | undefined; readonly part: string | undefined }
  | {
      readonly type: "omitted";
      readonly what: "output" | "result";
      readonly step: string | undefined;
      readonly part: string;
    }
  | { readonly type: "completed"; readonly result: Result | undefined }
  | { readonly type: "dead"; readonly error: string; readonly cancelled?: true }
  | { readonly type: "gone" };

/**
 * What `watch` yields. An `output` event has one chunk, and the `step` that wrote it, if any. On `reset`, discard the
 * chunks with the same `part`, or all of them if it is `undefined`. `omitted` stands for chunks or a result that could
 * not be stored. `completed`, `dead` and `gone` end the watch. `dead` has `cancelled` if the job was cancelled.
 */
export type WatchEvent<Chunk = unknown, Result = unknown> = JobChange<Chunk, Result> & { readonly cursor: string };
