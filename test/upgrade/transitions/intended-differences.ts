/**
 * Every way in which the current transitions are meant to differ from those of the latest release. Keep each entry as
 * narrow as the change, and empty the list at each release.
 *
 * After such a call, the comparison copies the release's data to the current side and goes on.
 */

import type { Reply } from "../../../src/core/engine/engine.ts";
import type { Operation } from "../../../src/storage/valkey/call/pending-call.ts";

type Entries = Readonly<Record<string, Reply>>;

/** A key that differs after a call, with its fields or members. A missing key has none. */
export interface KeyDifference {
  /** The part after `emq:{queue}:`. */
  readonly name: string;
  readonly before: Entries;
  readonly released: Entries;
  readonly current: Entries;
  /** The fields or members that differ. */
  readonly changed: readonly string[];
}

export interface Difference extends Operation {
  /** Which of `reply`, `messages` and `atMaxmemory` differ. */
  readonly outcomes: readonly string[];
  readonly stored: readonly KeyDifference[];
}

/** The differing step journals, and the differing hashes of jobs that have one. */
function workflows({ stored }: Difference): KeyDifference[] {
  return stored.filter(
    ({ name, before }) => /^job:\w+:steps$/.test(name) || (/^job:\w+$/.test(name) && "steps" in before),
  );
}

/** A call may differ in any way if one of these accepts it. */
export const CHANGED_RULES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  "A cancellation has a place in a workflow's journal": (difference) =>
    difference.command === "CANCEL" && workflows(difference).length > 0,
  "A job can have a deadline, and a message can add its job": ({ command, args }) =>
    ["OVERDUE", "SSTART", "SFINISH"].includes(command) || (command === "ADMIT" && args[0]?.endsWith("e") === true),
  "The commands of workflows have new arguments": ({ command, args }) =>
    (command === "CANCEL" && args[3] === "force") ||
    (["DRAIN", "GDRAIN", "CLEAN"].includes(command) && args.includes("spare")) ||
    (command === "FADD" && args[0] === "call") ||
    (command === "PARK" && args[7] === "rerun") ||
    (command === "SSEND" && args[4] === "any") ||
    (command === "SREWIND" && args[3] === "clean_up") ||
    (command === "SSAVE" && args.some((arg) => ["clean_up", "cancel_seen", "unread", "w:found"].includes(arg))),
  "A full server accepts an awaited message and the child of a step.call": ({ command, args, outcomes, stored }) =>
    (command === "SSEND" || (command === "EXPECT" && args[6]?.startsWith("step:") === true)) &&
    outcomes.join() === "atMaxmemory" &&
    stored.length === 0,
  "A cancelled workflow that fails has its usual attempts": (difference) =>
    ["RETRY", "NACK", "TURN"].includes(difference.command) &&
    workflows(difference).some(({ before }) => "cancel" in before),
  "A cancelled workflow does not wait for its children": (difference) =>
    difference.command === "PARK" && workflows(difference).some(({ before }) => "cancel" in before),
  "The death of a required child resumes a workflow": ({ stored }) =>
    stored.some(
      ({ name, changed }) => /^job:\w+:steps$/.test(name) && changed.includes("version") && changed.includes("c:"),
    ),
  "A suspended job leaves its lane's slot to another started job": ({ command, args, stored }) =>
    command === "SPARK" &&
    stored.some(({ name, changed }) => /^g:.*:hold$/s.test(name) && changed.includes(`!${args[0]}`)),
  "The BullMQ backend records when a job becomes ready": ({ command, outcomes, stored }) =>
    ["PUT", "EDIT", "CYCLE"].includes(command) &&
    outcomes.length === 0 &&
    stored.every(({ name, changed }) => name.startsWith("job:") && changed.join() === "ready_at"),
  "A repair releases a parent as its last child would": ({ command, outcomes, stored }) =>
    command === "REPAIR" &&
    outcomes.length === 0 &&
    stored.every(
      ({ name, changed }) =>
        name.startsWith("job:") && changed.every((field) => field === "ready_at" || field === "wait_until"),
    ),
  "A job that returns to its lane does not reset the lane's age": ({ outcomes, stored }) =>
    outcomes.length === 0 &&
    stored.every(
      ({ name, changed, released, current }) =>
        name === "gindex:ages" && changed.every((lane) => Number(current[lane]) < Number(released[lane])),
    ),
  "The newest add runs last, and replaces a delayed job that blocks its ordered lane": ({ command, args, stored }) =>
    command === "ADMIT" &&
    args.some((arg) => ["replace", "debounce", "follow", "latest"].includes(arg)) &&
    stored.some(
      ({ name, before, current }) =>
        name.startsWith("job:") && ("follows" in current || ("held" in before && before["attempts"] === "0")),
    ),
  "Writing an unchanged rate ends no cooldown": ({ command, stored }) =>
    (command === "GRATE" || command === "LIMITS") &&
    stored.some(
      ({ name, changed, before, current }) =>
        ["rest", "limiter"].includes(name) && changed.every((member) => current[member] === before[member]),
    ),
  "A resumed workflow passes an exhausted rate": ({ stored }) => stored.some(({ name }) => name === "resumed"),
  "Undoing the claim of a drained job emits `removed`": ({ command, args, outcomes, stored }) =>
    command === "TURN" &&
    args.includes("u") &&
    outcomes.join() === "messages" &&
    stored.every(({ name }) => name === "stream:events"),
  "A retry does not go forward over a workflow's clean-up": (difference) =>
    ["REPROCESS", "REVIVE", "FEDIT", "SREWIND"].includes(difference.command) && workflows(difference).length > 0,
};

/** Keys, or their fields, that only the current transitions write. Everything else about the call must be equal. */
export const NEW_DATA: readonly { readonly key: RegExp; readonly field: RegExp }[] = [
  // When a child finished, which orders it among its parent's timers.
  { key: /^job:\w+:steps$/, field: /^c:/ },
  // The queue's own back-off.
  { key: /^gbackoff$/, field: /^$/ },
  { key: /^metrics:failed$/, field: /^(?:cancelled|failed_clean_ups)$/ },
  { key: /^metrics:(?:cancelled|failed_clean_ups):minutes$/, field: /^\d+$/ },
];
