/** `echomq migrate bullmq`: copies BullMQ's queues (docs/start/from-bullmq.md). */

import { Command } from "commander";
import type { Engine } from "../../core/engine/engine.ts";
import { borrowed } from "../../core/support/engine-lease.ts";
import { DEFAULT_PREFIX } from "../../integrations/bullmq/names.ts";
import { Session } from "../../integrations/bullmq/session.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { readConnectionText } from "../../runtime/connection/connection-text.ts";
import { withoutAbsent } from "../argument/without-absent.ts";
import { CliError } from "../cli-error.ts";
import type { CommandContext } from "../command-context.ts";
import {
  firstContact,
  type ServerCall,
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withEngine,
  writeJson,
} from "../connection/server-command.ts";
import { type TlsFlags, withTlsFlags } from "../connection/tls-options.ts";
import { EXIT } from "../exit-codes.ts";
import { SILENT_LOGGER } from "../terminal/host-logger.ts";
import { jobCount, printable, queueCount } from "../terminal/printable.ts";
import { untilInterrupted } from "../terminal/until-interrupted.ts";
import { migrate, type Outcome } from "./migration.ts";
import type { Problem } from "./problems.ts";
import { countJobs } from "./source-jobs.ts";
import { findQueues, type SourceQueue } from "./source-queue.ts";
import { type Observer, type Survey, surveyQueues } from "./survey.ts";

const BULLMQ: ServerCommandSpec = {
  name: "bullmq",
  summary: "copy queues from BullMQ 5 or 6",
  description:
    "Copy BullMQ's jobs, flows, schedulers, deduplication keys and limits into empty queues, then compare both sides. " +
    "Stop producers and workers first. The source is only read. Rerun an interrupted migration to continue.",
  example: "migrate bullmq --from redis://localhost:6379",
  memory: "loses",
  isReadonly: false,
};

type SourceTlsFlags = { readonly [Name in keyof TlsFlags as `from${Capitalize<Name>}`]: TlsFlags[Name] };

interface MigrateOptions extends ServerOptions, SourceTlsFlags {
  readonly from: string;
  readonly prefix?: readonly string[];
  readonly dryRun?: boolean;
}

interface MigrateCall extends ServerCall {
  readonly options: MigrateOptions;
  readonly from: Engine;
  readonly sources: readonly SourceQueue[];
}

interface Result {
  readonly outcome: Outcome | "dry-run";
  readonly surveys: readonly Survey[];
}

/** How many problems the JSON document lists. Further ones go to stderr. */
const PROBLEMS_MAX = 1000;

/** Creates the `echomq migrate` command. */
export function migrateCommand(context: CommandContext): Command {
  const bullmq = withTlsFlags(serverCommand(BULLMQ), "--from-tls")
    .argument("[queues...]", "BullMQ queue names (default: all queues with the prefix)")
    .requiredOption("--from <url>", "URL of BullMQ's server")
    .option(
      "--prefix <prefix>",
      "BullMQ's key prefix; repeat for several (default: bull)",
      (prefix, earlier: string[] | undefined) => [...(earlier ?? []), prefix],
    )
    .option("--dry-run", "check and count the source without connecting to the target")
    .action(async (names: string[], options: MigrateOptions) => {
      const { prefix = [DEFAULT_PREFIX] } = options;
      const from = openSource(context, options);
      try {
        // A scan waits for the connection without a time limit.
        await firstContact(from).catch(throwWithSourceFlags);
        const sources = await findQueues(from, prefix, names);
        await runWithProgress({ context, spec: BULLMQ, options, from, sources });
      } finally {
        await from.close();
      }
    });
  return new Command("migrate")
    .summary("copy queues from BullMQ")
    .description("Copy queues from another job queue library.")
    .addHelpText("after", `\nExample:\n  echomq ${BULLMQ.example} --dry-run --json`)
    .addCommand(bullmq);
}

function openSource(context: CommandContext, options: MigrateOptions): Engine {
  const { from: url, wireVersion } = options;
  if (url.trim() === "" || /^(?:memory|file):/.test(readConnectionText(url).url)) {
    throw new CliError("usage", "--from must be the URL of BullMQ's server, such as redis://localhost:6379");
  }
  const tls = withoutAbsent({
    tlsCa: options.fromTlsCa,
    tlsCert: options.fromTlsCert,
    tlsKey: options.fromTlsKey,
    tlsServername: options.fromTlsServername,
    tlsInsecure: options.fromTlsInsecure,
  });
  return context.openEngine({
    url,
    tls,
    tlsPrefix: "--from-tls",
    isReadonly: true,
    wireVersion,
    logger: SILENT_LOGGER,
  });
}

/** TLS errors recommend the `--tls` options, which apply only to the target. */
function throwWithSourceFlags(cause: unknown): never {
  if (!isEchoMQError(cause, "invalid_connection")) throw cause;
  throw new CliError("usage", cause.message.replaceAll("--tls-", "--from-tls-"), { code: cause.code, cause });
}

async function run(call: MigrateCall, observer: Observer): Promise<Result> {
  const { from, sources, options } = call;
  if (options.dryRun === true) return { outcome: "dry-run", surveys: await surveyQueues(from, sources, observer) };
  return await withEngine(call, async (engine) => {
    await firstContact(engine);
    const surveys = await surveyQueues(from, sources, observer);
    const session = new Session(() => borrowed(engine), {
      report: (error) => call.context.host.error.write(`${printable(String(error))}\n`),
    });
    try {
      return { outcome: await migrate({ ...observer, from, session, surveys }), surveys };
    } finally {
      await session.close(false);
    }
  });
}

const sum = (counts: readonly number[]) => counts.reduce((total, count) => total + count, 0);

async function runWithProgress(call: MigrateCall): Promise<void> {
  const {
    context,
    options: { json = false },
  } = call;
  const { host } = context;
  const total = sum(await Promise.all(call.sources.map(countJobs)));
  const problems: Problem[] = [];
  let problemCount = 0;
  const onProblem = (problem: Problem) => {
    const { queue, kind, id, reason } = problem;
    if (++problemCount <= PROBLEMS_MAX && json) problems.push(problem);
    else
      host.error.write(
        `${host.error.isTerminal ? "\r\u001b[2K" : ""}${printable(`${queue}: ${kind} ${id}: ${reason}`)}\n`,
      );
  };
  let [phase, done] = ["reading", 0];
  const { result } = await untilInterrupted(host, {
    shownOn: json ? undefined : host,
    progress: () => ({ share: done / Math.max(total, done, 1), text: `${phase}: ${done} of ${total} jobs` }),
    work: (checkInterrupt) =>
      run(call, {
        onProblem,
        onProgress(current, jobs) {
          done = current === phase ? done + jobs : jobs;
          phase = current;
          checkInterrupt(done);
        },
      }),
  });
  if (result === undefined) {
    host.error.write("interrupted: rerun the command to continue\n");
    return context.setExitCode(EXIT.interrupted);
  }
  if (problemCount > 0) context.setExitCode(EXIT.failed);
  if (json) writeJson(host, { outcome: result.outcome, queues: result.surveys.map(summaryOf), problemCount, problems });
  else host.out.write(reportText(result, problemCount));
}

function summaryOf({ source, jobs, schedulers, deduplicationKeys, settings }: Survey) {
  return {
    source: source.name,
    queue: source.target,
    jobs,
    schedulers,
    deduplicationKeys,
    isPaused: settings.isPaused,
  };
}

function reportText({ outcome, surveys }: Result, problemCount: number): string {
  const lines = surveys.map(summaryOf).map(({ source, queue, jobs, schedulers, deduplicationKeys, isPaused }) => {
    const counts = Object.entries({ ...jobs, schedulers, "deduplication keys": deduplicationKeys }).filter(
      ([, count]) => count > 0,
    );
    const contents = counts.map(([name, count]) => `${name} ${count}`).join(", ") || "empty";
    return printable(`${source} -> ${queue}  ${contents}${isPaused ? " (paused)" : ""}`);
  });
  const what = `${jobCount(sum(surveys.flatMap(({ jobs }) => Object.values(jobs))))} in ${queueCount(surveys.length)}`;
  const endings = {
    "dry-run": `Would copy ${what}. Nothing was written.`,
    migrated: `Copied ${what}. The copies match the source.`,
    "already-migrated": "These queues were migrated earlier. Nothing was written.",
    different:
      "The two sides differ, so the target queues stay paused. Stop all producers and workers, obliterate the target queues, and rerun.",
  };
  const skipped = problemCount > 0 && outcome !== "different" ? [`Skipped: ${problemCount}, listed above.`] : [];
  return `${[...lines, endings[outcome], ...skipped].join("\n")}\n`;
}
