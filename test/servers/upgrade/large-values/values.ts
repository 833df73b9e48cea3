/** The values of several KB in the folders `closed` and `killed`. Each occurs once, and begins with its own name. */

import { createHash } from "node:crypto";

export const ENDINGS = ["closed", "killed"] as const;

/** How the process that wrote a folder has ended. */
export type Ending = (typeof ENDINGS)[number];

/** Half of the values were written before the folder's snapshot, and half after it. */
export const HALVES = ["snapshot", "journal"] as const;

export type Half = (typeof HALVES)[number];

const KINDS = [
  "payload",
  "workflowPayload",
  "step",
  "takenMessage",
  "unreadMessage",
  "completed",
  "keptResult",
  "error",
  "log",
  "deadLog",
  "output",
  "stream",
] as const;

/** JSON escapes none of the characters, so a file has the same bytes. */
export function largeValue(half: Half, kind: (typeof KINDS)[number] | "interruptedStep"): string {
  const name = `${half} ${kind}`;
  // A stored error's message is cut at 3,000 characters.
  const length = kind === "error" ? 42 : 64;
  const pieces = Array.from({ length }, (_, at) => createHash("sha256").update(`${name} ${at}`).digest("hex"));
  return [name, ...pieces].join(" é€😀 ");
}

/** The values of one half, by kind. */
export function valuesOf(half: Half): Record<string, string> {
  const kinds = half === "journal" ? [...KINDS, "interruptedStep" as const] : KINDS;
  return Object.fromEntries(kinds.map((kind) => [kind, largeValue(half, kind)]));
}
