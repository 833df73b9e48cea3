/** Random programs for comparing two releases: the differential tests' commands, on queues with various setups. */

import { callKeys } from "../../../../conformance/call-keys.ts";
import { createRandom } from "../../../../src/integrations/testing/test-ports.ts";
import type { Verb } from "../../../../src/protocol/verbs.generated.ts";
import { BatchSource } from "../../../checkers/differential/batch-source.ts";
import { CommandSource, type Step } from "../../../checkers/differential/command-source.ts";
import { START_AT } from "../../../checkers/differential/driver.ts";
import { SEED } from "../../../support/random/seed.ts";

const QUEUE = "twin";
export const BASE = `emq:{${QUEUE}}:`;

export interface Program {
  readonly seed: number;
  readonly steps: number;
  readonly events: "none" | "listeners" | "stream";
  /** The share of commands that come from the BullMQ backend. */
  readonly bullMqShare: number;
  /** Whether plain commands damage the data, as other clients and operators can. */
  readonly isDamaged: boolean;
  /** Whether jobs get step journals. */
  readonly hasWorkflows: boolean;
  /** Whether the queue starts with more lanes than its ring holds. */
  readonly hasFullRing: boolean;
  /** Whether limits, pauses and orders are left out, so that most calls take a shortcut. */
  readonly isPlain: boolean;
}

/** The periods of the properties differ, so that their combinations vary. */
export function programs(count: number, steps: number): Program[] {
  return Array.from({ length: count }, (_, at) => ({
    seed: SEED + at,
    steps,
    events: (["stream", "listeners", "none"] as const)[at % 3] ?? "none",
    bullMqShare: [0, 0.5, 0, 1, 0][at % 5] ?? 0,
    isDamaged: at % 4 === 2,
    hasWorkflows: at % 2 === 0,
    hasFullRing: at % 11 === 4,
    isPlain: at % 7 === 3 || at % 7 === 5,
  }));
}

const WORKFLOW_COMMANDS: readonly Verb[] = ["SSAVE", "SPARK", "SSEND", "SRESET", "SRESUME", "SREWIND", "SSTART"];
const SETTINGS: readonly Verb[] = ["LIMITS", "QPAUSE", "GPAUSE", "GRATE", "GLIMIT", "GORDER", "GDEFAULTS", "GCAP"];
const HISTORY_COMMANDS: readonly Verb[] = ["PASTDROP", "PASTNOTE", "PASTPOLICY", "PASTRESTORE", "PASTSTAGE"];
/** The commands that the latest release lacks. */
const NEW_COMMANDS: readonly Verb[] = ["BULK", "HALT", "PLAINJOBS", ...HISTORY_COMMANDS];

/** The same for the words of `FEDIT`. */
const NEW_EDITS = ["plain", "relist", "if"];
const SETTING_KEYS = ["meta", "paused", "glimit"].map((type) => BASE + type);

export function sourceOf({ seed, isDamaged, bullMqShare }: Program): CommandSource {
  const options = { queue: QUEUE, random: createRandom(seed), now: START_AT, isForeign: isDamaged };
  return bullMqShare > 0 ? new BatchSource(options, bullMqShare) : new CommandSource(options);
}

/** Draws each step only when it is needed, so that `source` can learn from the replies in between. */
export function* stepsOf(program: Program, source: CommandSource): Generator<Step> {
  const random = createRandom(program.seed + 1);
  yield* source.preparation().filter((step) => isWanted(program, step));
  yield* eventSetup(program);
  if (program.hasFullRing) yield* [0, 1].map((half) => fillLanes(half * 520, 520));
  for (let at = 0; at < program.steps; at++) {
    const step = random() < 0.08 ? extraStep(source, random) : source.next();
    if (isWanted(program, step)) yield step;
  }
}

function isWanted({ hasWorkflows, isPlain }: Program, step: Step): boolean {
  if (step.kind === "clock") return true;
  if (step.kind === "command") return !isPlain || !SETTING_KEYS.includes(step.parts[1] ?? "");
  if (NEW_COMMANDS.includes(step.command)) return false;
  if (step.command === "FEDIT" && NEW_EDITS.some((word) => step.args.includes(word))) return false;
  return (hasWorkflows || !WORKFLOW_COMMANDS.includes(step.command)) && !(isPlain && SETTINGS.includes(step.command));
}

function eventSetup({ events, seed }: Program): Step[] {
  const command = (...parts: string[]): Step => ({ kind: "command", parts });
  if (events === "none") return [command("DEL", `${BASE}listeners`)];
  const listeners = command("SET", `${BASE}listeners`, seed % 2 === 0 ? "0" : String(Number.MAX_SAFE_INTEGER));
  if (events === "listeners") return [listeners];
  return [
    listeners,
    command("HSET", `${BASE}meta`, "events_bytes", "65536"),
    // Later entries continue from this ID, and so do not depend on a server's real clock.
    command("XADD", `${BASE}stream:events`, `${START_AT}-0`, "sum", "0"),
  ];
}

function fillLanes(first: number, count: number): Step {
  const row = (at: number) => [`JOB0000008${String(at).padStart(4, "0")}`, "p", `lane${at}`];
  return act("ADMIT", ["g", String(count), ...Array.from({ length: count }, (_, at) => row(first + at)).flat()]);
}

/** Calls that the differential tests send rarely or never: three reads, and adds of one job. */
function extraStep({ ids }: CommandSource, random: () => number): Step {
  const one = <Item>(...items: Item[]) => items[Math.floor(random() * items.length)] as Item;
  const id = one(...ids);
  if (random() < 0.2) return one(act("SREAD", [id]), act("SHOW", ["r1", "r2"]), act("RATETTL", ["9007199254740991"]));
  const values = {
    n: "mail",
    p: one("0", "7"),
    g: one("a", "b", "lane1030", "new"),
    o: "{}",
    d: "d1",
    j: "%id:a",
    x: "5000",
  };
  const fields = Object.entries(values).filter(() => random() < 0.3);
  return act("ADMIT", [fields.map(([letter]) => letter).join(""), "1", id, "p", ...fields.map(([, value]) => value)]);
}

function act(command: Verb, args: string[]): Step {
  return { kind: "act", command, keys: callKeys(command, args, { base: BASE }), args };
}
