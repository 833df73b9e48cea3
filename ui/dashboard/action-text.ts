/** Words for a recorded action: what was asked for, with which arguments, and how it ended. */

import { isInDoubt } from "../../src/integrations/dashboard/in-doubt.ts";
import { inWords } from "../../src/integrations/dashboard/input-text.ts";
import { laneTexts, limitTexts, retentionTexts } from "../../src/integrations/dashboard/settings.ts";
import type { ActionName, Output } from "./api.ts";
import { dateTime, plural, SHOWN_STATES, WAIT_KINDS } from "./format.ts";

export type Entry = Output<"activity">[number];

const TITLES: Record<ActionName, string> = {
  addJob: "Add job",
  editJob: "Edit job",
  changeJob: "Change job",
  sendMessage: "Send message",
  endSleep: "End sleep",
  completeStep: "Complete step",
  completeUndo: "Complete undo",
  retryFromStep: "Retry from step",
  bulk: "Change jobs",
  cancelJobs: "Cancel jobs",
  changeQueue: "Change queue",
  keepCompleted: "Set retention",
  setLimits: "Set limits",
  setLane: "Edit lane",
  changeScheduler: "Change scheduler",
  changeWorker: "Change worker",
  repair: "Repair queue",
  changeTenant: "Change tenant",
  eraseTenant: "Erase tenant",
};

/** The changes of a job that are named as their buttons are. Any other change replaces the word "Change". */
const JOB_CHANGES: Record<string, string> = {
  retryFlow: "Retry flow",
  retryAlone: "Retry alone",
  retryCleanUp: "Retry clean-up",
  rerun: "Run again",
  tryBlocked: "Try now",
  forceCancel: "Force cancel",
};

const SETTINGS: Partial<Record<string, (input: Entry["input"]) => Record<string, string>>> = {
  setLimits: limitTexts,
  keepCompleted: retentionTexts,
  setLane: laneTexts,
};

/** The labels that are not the argument's name in words. */
const LABELS: Record<string, string> = {
  id: "ID",
  ids: "IDs",
  jobId: "Custom ID",
  cause: "Error",
  since: "From",
  waitKind: "Kind of wait",
  cleanUp: "Clean-up",
  suspended: "Suspended workflows",
  destroy: "May delete data",
};

/** The title or another column has these, or they are internal. */
const OMITTED = ["queue", "change", "key"];

const TIMES = ["since", "until", "dueBy"];
const CHOICES: Record<string, Record<string, string>> = { state: SHOWN_STATES, waitKind: WAIT_KINDS };
const IDS_MAX = 5;

/** An invalid request has no arguments, and a bulk action that has failed no count. */
export function titleOf({ action, input, count }: Entry): string {
  const { change = "change" } = input as { change?: string };
  return (JOB_CHANGES[change] ?? TITLES[action as ActionName])
    .replace("Change", inWords(change))
    .replace("queue", "lane" in input ? "lane" : "queue")
    .replace("jobs", count === undefined ? "jobs" : plural(count, "job"));
}

export function detailsOf({ action, input }: Entry): string {
  const settings = SETTINGS[action]?.(input);
  return Object.entries({ ...argumentTexts(settings ? { lane: input["lane"] } : input), ...settings })
    .map(([label, text]) => `${label}: ${text}`)
    .join(" · ");
}

export function outcomeOf({ action, input, outcome, applied }: Entry): [text: string, tone: string] {
  const settings = SETTINGS[action]?.(input);
  if (outcome === "ok" && settings && Object.keys(settings).length === 0) return ["No change", ""];
  if (outcome === "ok") return ["Applied", "good"];
  if (outcome === "replayed") return ["Not repeated", ""];
  if (applied !== undefined) return ["Incomplete", "warn"];
  if (isInDoubt(outcome)) return ["Not confirmed", "warn"];
  return [/^(?:state|forbidden|invalid_.*)$/.test(outcome) ? "Refused" : "Failed", "bad"];
}

const isSet = (value: unknown) => (Array.isArray(value) ? value.length > 0 : (value ?? false) !== false);

function argumentTexts(input: Entry["input"]): Record<string, string> {
  const shown = Object.entries(input).filter(([name, value]) => !OMITTED.includes(name) && isSet(value));
  return Object.fromEntries(shown.map(([name, value]) => [LABELS[name] ?? inWords(name), valueText(name, value)]));
}

function valueText(name: string, value: unknown): string {
  if (value === true) return "yes";
  if (TIMES.includes(name)) return dateTime(Number(value));
  if (!Array.isArray(value)) return CHOICES[name]?.[String(value)] ?? String(value);
  return value.slice(0, IDS_MAX).join(", ") + (value.length > IDS_MAX ? ` and ${value.length - IDS_MAX} more` : "");
}
