/** Programs whose jobs fail in random ways, each with a text that must stay private. */

import { Draw } from "../../runner/draw.ts";

/** `throw` is a library's error, and `reject` an `UnrecoverableError` that has one as its cause. */
export type Ending = "return" | "throw" | "reject";

export type Part =
  | { readonly does: "log" | "sleep" }
  | { readonly does: "step"; readonly ending: Ending | "throw once"; readonly isCaught: boolean }
  | { readonly does: "undo" | "hook"; readonly ending: Ending }
  | { readonly does: "call"; readonly child: Spec; readonly isCaught: boolean; readonly hasDeadline: boolean }
  | { readonly does: "spawn"; readonly child: Spec; readonly isRequired: boolean };

/** A job. Without parts, it has no steps. */
export interface Spec {
  readonly parts: readonly Part[];
  readonly ending: Ending | "wait";
}

export interface Program {
  readonly seed: number;
  readonly job: Spec;
  readonly hasDeadline: boolean;
  /** What an operator does once nothing runs any more. */
  readonly operator: "nothing" | "cancel" | "force" | "cancel all" | "retry";
  /** What a workflow without a codec, which runs the job once more as its child, does with that child's error. */
  readonly parent: "throws" | "logs" | "rewords" | "requires the child";
  /** Whether each error is thrown inside `using`, whose resource then fails to close. */
  readonly failsToClose: boolean;
}

export function generateProgram(seed: number): Program {
  const draw = new Draw(seed, 1);
  const operator = draw.oneOf("nothing", "cancel", "cancel", "force", "cancel all", "retry");
  const [job, hasDeadline] = [drawSpec(draw, 0), draw.chance(0.2)];
  const parent = draw.oneOf("throws", "logs", "rewords", "requires the child");
  return { seed, job, hasDeadline, operator, parent, failsToClose: draw.chance(0.3) };
}

function drawSpec(draw: Draw, depth: number): Spec {
  const parts = depth === 2 ? [] : draw.times(0, 3 - depth, () => drawPart(draw, depth));
  return { parts, ending: draw.oneOf("return", "throw", "reject", "wait") };
}

function drawPart(draw: Draw, depth: number): Part {
  const does = draw.oneOf("log", "sleep", "step", "step", "undo", "hook", "call", "call", "spawn");
  const ending = draw.oneOf("return", "throw", "reject");
  if (does === "step") return { does, ending: draw.oneOf(ending, "throw once"), isCaught: draw.chance() };
  if (does === "undo" || does === "hook") return { does, ending };
  if (does === "spawn") return { does, child: drawSpec(draw, depth + 1), isRequired: draw.chance() };
  if (does !== "call") return { does };
  return { does, child: drawSpec(draw, depth + 1), isCaught: draw.chance(), hasDeadline: draw.chance(0.3) };
}
