/**
 * `echomq repeat`: manages schedulers. Times are printed in UTC, with the schedule's time zone alongside.
 */

import { Argument, Command } from "commander";
import { lacksUnit } from "../../core/support/duration.ts";
import { isName } from "../../core/support/option-check.ts";
import { readEach } from "../../features/command/job-place.ts";
import { withCause } from "../../features/job/error-line.ts";
import type { QueueCore } from "../../features/queue/queue.ts";
import type { JobScheduler, JobSchedulerInfo, RunNowResult } from "../../features/scheduler/job-scheduler.ts";
import { localTimeText } from "../../features/scheduler/local-time-text.ts";
import type {
  Interval,
  MissedPolicy,
  OverlapPolicy,
  RepeatOptions,
} from "../../features/scheduler/scheduler-options.ts";
import {
  PAGE_SCHEDULERS_DEFAULT,
  PAGE_SCHEDULERS_MAX,
  PREVIEW_DEFAULT,
  PREVIEW_MAX,
  scheduleSlots,
} from "../../features/scheduler/scheduler-registry.ts";
import { readScheduler } from "../../features/scheduler/stored-schedulers.ts";
import { activityText } from "../../features/search/activity-text.ts";
import type { JobSummary } from "../../features/search/job-summary.ts";
import { readLastJob, skipText } from "../../features/search/scheduler-activity.ts";
import { bytesOf, utf8Of } from "../../protocol/bytes.ts";
import { durationFlag, durationOption } from "../argument/duration-option.ts";
import { countOption, wholeNumber } from "../argument/whole-number.ts";
import { absentAsNull, withoutAbsent } from "../argument/without-absent.ts";
import { CliError } from "../cli-error.ts";
import type { CommandContext } from "../command-context.ts";
import { defineQueueCommand, defineServerCommand } from "../connection/define-command.ts";
import {
  firstContact,
  type QueueCall,
  type ServerCommandSpec,
  type ServerOptions,
  withQueue,
  writeJson,
  writeOutput,
} from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { type Output, paint } from "../host.ts";
import { definitionsOption } from "../input/definition-module.ts";
import { parseJson } from "../input/json-document.ts";
import { printWarning } from "../terminal/host-logger.ts";
import { printable, shellWord } from "../terminal/printable.ts";
import { resetSettings } from "./reset-settings.ts";

/** Schedule options. */
interface WhenOptions {
  readonly pattern?: string;
  readonly every?: Interval;
  readonly tz?: string;
  readonly start?: string;
  readonly end?: string;
  readonly offset?: number;
  readonly missingTime?: "shift" | "skip";
  readonly repeatedTime?: "first" | "last" | "both";
}

interface AddOptions extends ServerOptions, WhenOptions {
  readonly name?: string;
  readonly times?: number;
  readonly jitter?: number;
  readonly missed?: string;
  readonly overlap?: OverlapPolicy;
  readonly immediately?: true;
}

/** Creates the `echomq repeat` command. */
export function repeatCommand(context: CommandContext): Command {
  const command = new Command("repeat")
    .alias("schedulers")
    .summary("manage schedulers")
    .description("List, create, remove, pause, resume, run or preview a queue's schedulers.")
    .enablePositionalOptions()
    .addHelpText(
      "after",
      "\nExamples:\n  echomq repeat list mail --json\n  echomq repeat preview --every 5m --count 3",
    );
  const makers = [listCommand, addCommand, removeCommand, pauseCommand, resumeCommand, runCommand, previewCommand];
  for (const make of makers) command.addCommand(make(context));
  return command;
}

/** Adds the schedule options to a command. */
function withWhen(command: Command): Command {
  return command
    .option("--pattern <cron>", 'cron pattern of 5 to 7 fields, such as "0 6 * * 1-5"')
    .option("--every <interval>", 'interval, such as 30s or 1d, or "1 month" with --start', intervalOption)
    .option("--tz <zone>", "time zone of a pattern, or of --every in days to years (default: UTC)")
    .option("--start <instant>", "earliest run time, such as 2026-03-01T00:00:00Z")
    .option("--end <instant>", "latest run time")
    .addOption(durationFlag("--offset", "offset added to each run time"))
    .option("--missing-time <rule>", "when daylight saving skips a local time: shift (default) or skip")
    .option(
      "--repeated-time <rule>",
      "when a local time repeats: first, last or both (default: first; both if hourly)",
    );
}

/**
 * Leaves the text to the library, because its meaning depends on `--tz`. A bare number is refused, as in other flags.
 */
function intervalOption(text: string): Interval {
  return lacksUnit(text) ? durationOption("--every")(text) : (text as Interval);
}

const listCommand = defineQueueCommand<ServerOptions & { readonly limit: number; readonly cursor?: string }>({
  name: "list",
  summary: "list the schedulers of a queue",
  description:
    "List a queue's schedulers by next run time. If there are more than --limit, the last line is the " +
    "command for the next page.",
  example: "repeat list mail",
  isReadonly: true,
  declare: (command) =>
    command
      .addOption(
        countOption("--limit <n>", "schedulers per page", PAGE_SCHEDULERS_MAX).default(PAGE_SCHEDULERS_DEFAULT),
      )
      .option("--cursor <cursor>", "cursor from the previous page"),
  async run(call) {
    const { host, options, queue } = call;
    const { limit, cursor } = options;
    const { schedulers, next } = await withQueue(call, async (core, engine) => {
      const page = await core.getJobSchedulers({ limit, cursor });
      const withLastJob = async ({ info }: JobScheduler) => ({
        ...info,
        lastJob: await readLastJob(engine, queue, info),
      });
      return { schedulers: await readEach(page.schedulers, withLastJob), next: page.cursor ?? null };
    });
    if (options.json === true) return writeJson(host, { queue, schedulers: schedulers.map(absentAsNull), next });
    const lines = schedulers.map((info) => schedulerLine(info, host.out) + lastJobText(info.lastJobId, info.lastJob));
    if (schedulers.length === 0) lines.push("no schedulers found");
    if (next !== null) {
      const size = limit === PAGE_SCHEDULERS_DEFAULT ? "" : ` --limit ${limit}`;
      const more = `next: echomq repeat list ${shellWord(queue)}${size} --cursor ${shellWord(next)}`;
      lines.push(paint(host.out, "faint", more));
    }
    host.out.write(`${lines.join("\n")}\n`);
  },
});

const RESET_TEXT = "this replaced the whole scheduler. Set these again to keep them";

const addCommand = defineQueueCommand<AddOptions>({
  name: "add",
  summary: "create or replace a scheduler",
  description: "Create or replace the scheduler with this ID. Omitted settings are reset, with a warning.",
  example: `repeat add mail digest --pattern "0 6 * * 1-5" --tz Europe/Berlin`,
  storesJobs: true,
  isReadonly: false,
  createsQueue: true,
  declare: (command) =>
    withWhen(
      command.argument("<id>", "scheduler ID").addArgument(new Argument("[data]", "JSON job payload (default: {})")),
    )
      .option("--name <name>", "job name (default: the scheduler ID)")
      .option("--times <n>", "maximum number of jobs", wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER }))
      .addOption(durationFlag("--jitter", "maximum random delay per job"))
      .option("--missed <policy>", "missed runs: skip, last (default), or how many recent runs to catch up")
      .option("--overlap <policy>", "if the previous job is unfinished: allow (default), skip or queue")
      .option("--immediately", "also run now if the scheduler is new or its schedule changes")
      .addOption(definitionsOption()),
  async run(call, id: string, data: string | undefined) {
    const { host, options, queue } = call;
    const payload = data === undefined ? {} : parseJson(utf8Of(data), "the data", "bad_json");
    const repeat = repeatOf(options);
    const { info, outcome } = await withQueue(call, async (core, engine) => {
      const read = () => readScheduler(engine, queue, bytesOf(id));
      const before = isName(id) ? await read() : undefined;
      const name = options.name === undefined ? {} : { name: options.name };
      const upserted = await core.upsertJobScheduler(id, repeat, { ...name, data: payload });
      const after = before && (await read());
      const reset = before && after ? resetSettings({ before, after }, { ...options, data }) : [];
      if (reset.length > 0) printWarning(host, `${RESET_TEXT}: ${reset.join(", ")}`);
      return upserted;
    });
    writeOutput(call, { outcome, ...absentAsNull(info) }, `${outcome}  ${schedulerLine(info, host.out)}\n`);
  },
});

const removeCommand = changeCommand("removed", "removeJobScheduler", {
  name: "remove",
  summary: "remove a scheduler",
  description: "Remove a scheduler. Jobs it already created are kept.",
  example: "repeat remove mail digest",
  isReadonly: false,
});

const pauseCommand = changeCommand("paused", "pauseJobScheduler", {
  name: "pause",
  summary: "pause a scheduler",
  description: "Stop a scheduler from creating jobs until you resume it. Updating it does not resume it.",
  example: "repeat pause mail digest",
  isReadonly: false,
});

const resumeCommand = changeCommand("resumed", "resumeJobScheduler", {
  name: "resume",
  summary: "resume a paused scheduler",
  description: "Resume a scheduler at its next run time. Runs that passed during the pause are not made up.",
  example: "repeat resume mail digest",
  isReadonly: false,
});

/** Defines a command that changes one scheduler. `word` names its result. */
function changeCommand(word: string, method: `${"remove" | "pause" | "resume"}JobScheduler`, spec: ServerCommandSpec) {
  return defineQueueCommand({
    ...spec,
    declare: (command) => command.argument("<id>", "scheduler ID"),
    async run(call, id: string) {
      const exists = await withQueue(call, (core) => core[method](id));
      writeOutput(call, { id, [word]: exists }, `${printable(id)} was ${exists ? word : "not found"}\n`);
      if (!exists) call.setExitCode(EXIT.failed);
    },
  });
}

const runCommand = defineQueueCommand({
  name: "run",
  summary: "run a scheduler now",
  description: "Create a job from a scheduler now, without changing its next run time.",
  example: "repeat run mail digest",
  isReadonly: false,
  declare: (command) => command.argument("<id>", "scheduler ID"),
  async run(call, id: string) {
    const { host, options } = call;
    const result = await withQueue(call, async (core, engine) => {
      await firstContact(engine);
      return await core.runJobScheduler(id);
    });
    if (options.json === true) writeJson(host, { scheduler: id, outcome: result.outcome, id: result.id ?? null });
    else host.out.write(`${printable(id)} ${RUN_TEXT[result.outcome]}${result.id === undefined ? "" : result.id}\n`);
    if (result.outcome !== "added") call.setExitCode(EXIT.failed);
  },
});

const RUN_TEXT: Readonly<Record<RunNowResult["outcome"], string>> = {
  added: "created the job ",
  overlapping: "created no job: the previous one is unfinished",
  held: "created no job: its deduplication ID is in use",
  gone: "was not found",
};

const previewCommand = defineServerCommand<ServerOptions & WhenOptions & { readonly count: number }>({
  name: "preview",
  summary: "print a scheduler's next run times",
  description: "Print the next run times of a stored scheduler, or preview --pattern or --every without a server.",
  example: "repeat preview mail digest --count 5",
  isReadonly: true,
  declare: (command) =>
    withWhen(
      command
        .argument("[queue]", "queue name")
        .argument("[id]", "scheduler ID")
        .addOption(countOption("--count <n>", "run times to print", PREVIEW_MAX).default(PREVIEW_DEFAULT)),
    ),
  async run(call, queue: string | undefined, id: string | undefined) {
    const { options } = call;
    const isStored = options.pattern === undefined && options.every === undefined;
    if (isStored && (queue === undefined || id === undefined)) {
      throw new CliError("usage", "specify a queue and a scheduler, or use --pattern or --every");
    }
    if (!isStored && queue !== undefined) {
      throw new CliError("usage", "a queue and scheduler cannot be combined with --pattern or --every");
    }
    const { count } = options;
    const slots = isStored
      ? await storedSlots({ ...call, queue: queue ?? "" }, id ?? "", count)
      : scheduleSlots(repeatOf(options), { from: Date.now(), count });
    if (slots === undefined) {
      writeOutput(call, { id, slots: null }, `${printable(id ?? "")} was not found\n`);
      call.setExitCode(EXIT.failed);
      return;
    }
    const texts = slots === "paused" ? [] : slots.map((slot) => slot.toISOString());
    const none = slots === "paused" ? "the scheduler is paused" : "the schedule has ended";
    writeOutput(call, { slots: texts }, `${texts.length === 0 ? none : texts.join("\n")}\n`);
  },
});

/** A stored scheduler's next run times, or `undefined` if it does not exist. */
async function storedSlots(call: QueueCall, id: string, count: number): Promise<Date[] | "paused" | undefined> {
  return await withQueue(call, async (core: QueueCore) => {
    const scheduler = await core.getJobScheduler(id);
    return scheduler?.info.isPaused === true ? "paused" : await scheduler?.preview(count);
  });
}

/** Converts flags to scheduler options, which the library validates. */
function repeatOf(options: WhenOptions & Partial<AddOptions>): RepeatOptions {
  const { pattern, every, tz, start, end, offset, jitter, times, overlap, missed, immediately } = options;
  const { missingTime: missing, repeatedTime: repeated } = options;
  return withoutAbsent({
    pattern,
    every,
    tz,
    startDate: start,
    endDate: end,
    offset,
    jitter,
    limit: times,
    overlap,
    missed: missed === undefined ? undefined : missedOf(missed),
    immediately,
    dst: missing === undefined && repeated === undefined ? undefined : withoutAbsent({ missing, repeated }),
  });
}

function missedOf(text: string): MissedPolicy {
  return /^\d+$/.test(text) ? { all: Number(text) } : (text as MissedPolicy);
}

function schedulerLine(info: JobSchedulerInfo, out: Output): string {
  const { id, name, every, pattern, tz, nextAt, fired, skipped, limit } = info;
  const when = [pattern ?? `every ${every ?? 0}`, localTimeText(info) ?? [], tz ?? "ms"].flat().join(" ");
  const parts = [when, info.isPaused ? "paused" : nextAt === undefined ? "ended" : `next ${nextAt.toISOString()}`];
  parts.push(limit === undefined ? `${fired} fired` : `${fired} of ${limit} fired`);
  if (skipped.count > 0) parts.push(`${skipped.count} skipped (${skipped.why ?? ""}), last because ${skipText(info)}`);
  if (name !== id) parts.push(`job ${name}`);
  return `${paint(out, "strong", printable(id))}  ${parts.map(printable).join("  ")}`;
}

function lastJobText(id: string | undefined, job: JobSummary | undefined): string {
  if (id === undefined) return "";
  if (job === undefined) return printable(`  last job ${id} is no longer stored`);
  const error = job.state !== "completed" && job.error && withCause(job.error, job.errorCause);
  return printable([`  last job ${id} is ${job.state}`, activityText(job, true), error].filter(Boolean).join(", "));
}
