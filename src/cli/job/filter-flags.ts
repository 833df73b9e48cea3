/** The flags of `echomq search` that select jobs. */

import { type Command, InvalidArgumentError, Option } from "commander";
import type { Engine } from "../../core/engine/engine.ts";
import { readServerNow } from "../../features/command/server-clock.ts";
import { LISTED_STATES, type ListedState } from "../../features/command/state-names.ts";
import { CLEAN_UP_STATES, CONDITIONS, type JobFilter, WAIT_KINDS } from "../../features/search/job-filter.ts";
import { dueOption, durationFlag, timeOption } from "../argument/duration-option.ts";
import { givenText } from "../argument/non-empty-text.ts";
import { addStateChoice } from "../argument/state-choice.ts";

/** The parsed flags. */
export interface FilterFlags extends JobFilter {
  readonly state?: ListedState | undefined;
  readonly olderThan?: number;
  readonly newerThan?: number;
  /** A number is a duration from now. */
  readonly dueBy?: Date | number;
}

/** Adds the state argument and a flag for each condition. */
export function withFilterFlags(command: Command): Command {
  return addStateChoice(command, LISTED_STATES)
    .option("--id <id>", "job ID or custom jobId", once(String))
    .option("--tag <tag>", "exact tag", once(String))
    .option("--name <name>", "exact job name", once(String))
    .option("--lane <name>", "exact lane name", once(String))
    .option("--scheduler <id>", "only jobs that this scheduler has created", once(String))
    .option("--error <text>", "text in the last error, ignoring case", once(givenText("the text to find")))
    .option("--payload <text>", "text in the stored payload, ignoring case", once(givenText("the text to find")))
    .option("--blocked", "only workflows that keep failing or do not match the code; --promote resumes them")
    .option("--retrying", "only jobs waiting for a retry, also that of a step; --promote then ends no sleep")
    .option("--step <name>", "only workflows at this step", once(String))
    .option("--waits-for <name>", "only jobs waiting for this message or limiter", once(String))
    .addOption(
      new Option("--wait-kind <kind>", "only scheduled jobs with this kind of wait")
        .choices(WAIT_KINDS)
        .argParser(once(String)),
    )
    .addOption(
      new Option("--clean-up <state>", "only workflows whose clean-up is in this state").choices(CLEAN_UP_STATES),
    )
    .addOption(durationFlag("--older-than", "minimum age, such as 30m or 7d"))
    .addOption(durationFlag("--newer-than", "maximum age"))
    .addOption(
      new Option("--since <time>", "earliest finish or creation time, such as 2030-01-31T09:00Z")
        .argParser(once(timeOption("--since", "--newer-than")))
        .conflicts("newerThan"),
    )
    .addOption(
      new Option("--until <time>", "latest finish or creation time")
        .argParser(once(timeOption("--until", "--older-than")))
        .conflicts("olderThan"),
    )
    .option(
      "--due-by <time>",
      "only waiting jobs that are due by this time, or within a duration such as 1d",
      once(dueOption("--due-by")),
    );
}

/** Returns the filter that the flags describe. Durations count from the server's time. */
export async function filterOf(flags: FilterFlags, engine: Engine): Promise<JobFilter> {
  const { newerThan, olderThan, dueBy } = flags;
  const now = await readServerNow(engine);
  const all = {
    ...flags,
    ...(newerThan !== undefined && { since: now - newerThan }),
    ...(olderThan !== undefined && { until: now - olderThan }),
    ...(typeof dueBy === "number" && { dueBy: now + dueBy }),
  };
  const names = ["state", ...CONDITIONS] as const;
  return Object.fromEntries(names.filter((name) => all[name] !== undefined).map((name) => [name, all[name]]));
}

/** Rejects a repeated filter. Keeping only the last one would select jobs that the first one excludes. */
function once<Value>(parse: (text: string) => Value): (text: string, earlier: Value | undefined) => Value {
  return (text, earlier) => {
    if (earlier !== undefined) throw new InvalidArgumentError("This filter can be given only once.");
    return parse(text);
  };
}
