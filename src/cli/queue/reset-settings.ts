/** `echomq repeat add` replaces a whole scheduler. This finds the settings that it has reset without being told to. */

import { storedGroup, storedInfo } from "../../features/scheduler/scheduler-info.ts";
import { JOB_OPTION_FIELDS } from "../../features/scheduler/scheduler-registry.ts";
import type { StoredScheduler } from "../../features/scheduler/stored-schedulers.ts";
import { arrayOf, textOf } from "../../protocol/bytes.ts";
import { dataText, payloadReport } from "../job/job-report.ts";
import { shellWord } from "../terminal/printable.ts";

/** Describes each setting that differs and is not in `given`, with its old value, so that the user can restore it. */
export function resetSettings(
  { before, after }: { readonly before: StoredScheduler; readonly after: StoredScheduler },
  given: Readonly<Record<string, unknown>>,
): string[] {
  const current = settingsOf(after);
  return Object.entries(settingsOf(before))
    .filter(([name, value]) => value !== undefined && value !== current[name] && given[name] === undefined)
    .map(([name, value]) => `${name.replace(/[A-Z]/, "-$&").toLowerCase()} ${shellWord(String(value))}`);
}

/** A setting that has a flag is named and written as that flag takes it. */
function settingsOf(stored: StoredScheduler): Record<string, string | number | undefined> {
  const { record } = stored;
  const { name, tz, dst, startDate, endDate, offset, jitter, limit, missed, overlap } = storedInfo("", {
    ...stored,
    data: undefined,
  });
  const jobOptions = [...record].filter(([field]) => JOB_OPTION_FIELDS.includes(field));
  return {
    name,
    data: dataText(payloadReport(arrayOf(record.get("template") ?? ""))),
    tz: tz === "UTC" ? undefined : tz,
    start: startDate?.toJSON(),
    end: endDate?.toJSON(),
    offset: `${offset}ms`,
    jitter: `${jitter}ms`,
    times: limit,
    missed: typeof missed === "object" ? missed.all : missed,
    overlap,
    missingTime: dst.missing,
    // Its default depends on the pattern, so it counts only if it was chosen.
    repeatedTime: record.get("rule")?.includes('"repeated"') ? dst.repeated : undefined,
    "sync group": storedGroup(record),
    ...Object.fromEntries(
      jobOptions.map(([field, value]) => [`job ${field === "group" ? "lane" : field}`, textOf(value)]),
    ),
  };
}
