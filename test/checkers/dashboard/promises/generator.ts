/** Random workflows, and the dialog that an operator opens on each. Times are in seconds. */

import { Draw } from "../../runner/draw.ts";

/** A function, or a call of a plain child. */
export interface Work {
  readonly kind: "run" | "call";
  readonly name: string;
  readonly hasUndo: boolean;
  readonly isCommit: boolean;
  readonly seconds: number;
  readonly ignoresSignal: boolean;
  /** In an outage, it has its effect and loses the reply. `then rejected` also fails for good once that is over. */
  readonly fault: "outage" | "then rejected" | "rejected" | undefined;
}

export type Node =
  | Work
  | { readonly kind: "sleep" | "wait" | "Promise.race" | "step.race"; readonly name: string; readonly seconds: number }
  | { readonly kind: "shield"; readonly name: string; readonly nodes: readonly Node[] };

export interface Program {
  readonly seed: number;
  readonly dialog: "cancel" | "rerun" | "cancel a rerun" | "message" | "end sleep";
  /** The stages follow each other, and the branches of one run in parallel. */
  readonly stages: readonly (readonly (readonly Node[])[])[];
  readonly hasHook: boolean;
  /** Whether `children.run` follows the first stage. */
  readonly hasChildren: boolean;
  /** Whether another branch polls every three seconds. */
  readonly polls: boolean;
  /** Whether the waits of parallel branches accept the same messages. */
  readonly sharesNames: boolean;
  /** When the page is opened, and for how long its dialog stays open. */
  readonly at: number;
  readonly hesitation: number;
  /** Whether the queue is paused from then on, so that no worker sees what happens. */
  readonly isPaused: boolean;
  /** Whether the job is cancelled after the page for a message was opened, or is forced to stop before a rerun. */
  readonly isStopped: boolean;
}

export function generateProgram(seed: number): Program {
  const draw = new Draw(seed, 1);
  const dialog = draw.oneOf("cancel", "cancel", "rerun", "cancel a rerun", "message", "end sleep");
  const mayReject = dialog === "cancel" || dialog === "rerun";
  const isAtPause = dialog === "message" || dialog === "end sleep";
  const sharesNames = draw.chance(0.2);
  let count = 0;
  // Names differ in more than a number, because the dashboard takes those for the turns of a loop.
  const nameOf = (kind: string) => `${kind}-${"abcdefghijklmnopqrstuvwxyz"[count % 26]}${"_".repeat(count++ / 26)}`;
  const work = (isCommit: boolean): Work => ({
    kind: draw.oneOf("run", "run", "run", "call"),
    name: nameOf(isCommit ? "ship" : "charge"),
    hasUndo: draw.chance(isCommit ? 0.3 : 0.8),
    isCommit,
    seconds: isAtPause ? draw.oneOf(0, 0.5) : draw.oneOf(0, 0, 4, 9),
    ignoresSignal: draw.chance(0.4),
    fault: draw.chance(dialog === "message" ? 0 : isCommit ? 0.5 : 0.2)
      ? draw.oneOf("outage", ...(mayReject ? (["then rejected", "rejected"] as const) : []))
      : undefined,
  });
  const pause = (): Node => {
    const waits = ["wait", "Promise.race", "step.race"] as const;
    const kind = dialog === "message" ? draw.oneOf("wait", ...waits) : draw.oneOf("sleep", "sleep", "sleep", ...waits);
    return { kind, name: nameOf("pause"), seconds: draw.int(8, 30) };
  };
  const shield = (): Node => ({
    kind: "shield",
    name: nameOf("shield"),
    nodes: [...draw.times(0, 1, () => (draw.chance() ? pause() : work(false))), work(draw.chance(0.8))],
  });
  const node = () =>
    draw.oneOf(
      () => work(false),
      () => work(draw.chance(0.6)),
      shield,
      pause,
      ...(isAtPause ? [pause, pause] : []),
    )();
  return {
    seed,
    dialog,
    stages: [[[work(false)]], ...draw.times(1, 2, () => draw.times(1, 3, () => draw.times(1, 3, node)))],
    hasHook: draw.chance(0.3),
    hasChildren: draw.chance(dialog === "rerun" ? 0.7 : 0.2),
    polls: draw.chance(dialog === "end sleep" ? 0.6 : 0.1),
    sharesNames,
    at: draw.oneOf(draw.int(1, 12), draw.int(1, 40), isAtPause ? 5 : draw.int(1, 150)) + 0.25,
    hesitation: draw.oneOf(0, dialog === "message" ? 25 : 0, 4, 12),
    // A wait that only the next run starts could take a message with a shared name.
    isPaused: !sharesNames && draw.chance(),
    isStopped: draw.chance(0.25),
  };
}

/** The program without one of its parts, for each part. */
export function smallerPrograms(program: Program): Program[] {
  const flags = (["hasHook", "hasChildren", "polls", "isPaused", "isStopped"] as const).filter((flag) => program[flag]);
  const { stages } = program;
  const shorter = stages.flatMap((stage, s) =>
    stage.flatMap((nodes, b) => nodes.map((_, n) => stages.with(s, stage.with(b, nodes.toSpliced(n, 1))))),
  );
  return [
    ...flags.map((flag) => ({ ...program, [flag]: false })),
    ...shorter.map((stages) => ({ ...program, stages })),
  ];
}
