/** Programs that change one scheduler through outages, pauses, and moves to other times and zones. */

import { Draw } from "../../runner/draw.ts";

export const START_MS = Date.parse("2027-03-10T00:00:30Z");
export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** Two change their clocks in the weeks after the start, and the last three are 24 and 25 hours apart. */
const ZONES = [
  "UTC",
  "Europe/Berlin",
  "America/New_York",
  "Asia/Kolkata",
  "Pacific/Kiritimati",
  "Pacific/Honolulu",
  "Pacific/Pago_Pago",
];

/** The local times of a schedule. None but an hourly one is in an hour that the clocks skip. */
export type Rule =
  | { readonly kind: "hourly" }
  | { readonly kind: "daily"; readonly hours: readonly number[] }
  | { readonly kind: "interval"; readonly days: number; readonly start: string };

export interface Schedule {
  readonly rule: Rule;
  readonly tz: string;
  readonly missed: "skip" | "last" | { readonly all: number };
  readonly limit: number | undefined;
}

export type Step =
  | { readonly op: "upsert"; readonly change: Partial<Schedule> }
  | { readonly op: "wait"; readonly ms: number }
  | { readonly op: "start" | "stop" | "pause" | "resume" | "skip" };

export interface Program {
  readonly seed: number;
  readonly schedule: Schedule;
  readonly steps: readonly Step[];
}

export function programFor(seed: number): Program {
  const draw = new Draw(seed, MINUTE);
  const rule = (): Rule =>
    draw.oneOf<Rule>(
      { kind: "hourly" },
      { kind: "daily", hours: [draw.int(4, 23)] },
      { kind: "daily", hours: [0, draw.int(4, 12), draw.int(13, 23)] },
      { kind: "interval", days: draw.int(1, 3), start: `2027-03-1${draw.int(0, 1)}T${draw.int(10, 23)}:00` },
    );
  const tz = () => draw.oneOf(...ZONES);
  const missed = () => draw.oneOf<Schedule["missed"]>("skip", "last", { all: 2 }, { all: 100 });
  const limit = () => (draw.chance() ? draw.int(1, 6) : undefined);
  const step = (): Step =>
    draw.oneOf<Step>(
      { op: "wait", ms: draw.ms(1, 600) },
      { op: "wait", ms: draw.ms(1, 600) },
      { op: "wait", ms: draw.ms(600, 4000) },
      { op: "upsert", change: { tz: tz() } },
      { op: "upsert", change: { tz: tz() } },
      { op: "upsert", change: draw.oneOf({}, { limit: limit() }, { missed: missed() }, { tz: tz(), limit: limit() }) },
      { op: "upsert", change: { rule: rule(), ...draw.oneOf({}, { tz: tz(), missed: missed() }, { limit: limit() }) } },
      { op: "upsert", change: { rule: { kind: "daily", hours: [draw.int(4, 23)] } } },
      { op: draw.oneOf("start", "stop") },
      { op: draw.oneOf("pause", "resume", "resume", "skip") },
    );
  return {
    seed,
    schedule: { rule: rule(), tz: tz(), missed: missed(), limit: limit() },
    steps: [...draw.times(10, 30, step), { op: "resume" }, { op: "start" }, { op: "wait", ms: 2 * DAY }],
  };
}
