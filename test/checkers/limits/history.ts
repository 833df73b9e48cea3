/** What handlers and callers saw while a program ran. Times are ms since its start. */

import type { Need } from "./program.ts";

export type Happening =
  /** `refused`: by the lane's cap. */
  | { readonly type: "added" | "refused"; readonly job: string }
  | { readonly type: "withdrawn" | "completed" | "dead"; readonly job: string }
  /** A handler takes and frees a slot of its worker. `run` numbers the handler's runs across all jobs. */
  | { readonly type: "start" | "stop" | "call"; readonly job: string; readonly run: number }
  | { readonly type: "ask" | "permit" | "release"; readonly job: string; readonly run: number; readonly needs: Needs }
  | { readonly type: "paused"; readonly limiter: string; readonly ms: number }
  /** The workers were replaced. Each limit is now `factor` times the program's. */
  | { readonly type: "deployed"; readonly factor: number };

type Needs = readonly Need[];

export type Event = Happening & { readonly at: number };

export type History = readonly Event[];

export function historyText(history: History): string {
  return history.map(({ at, type, ...rest }) => `${at} ${type} ${JSON.stringify(rest)}`).join("\n");
}
