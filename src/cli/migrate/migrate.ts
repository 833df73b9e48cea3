/** `echomq migrate bullmq`: copies BullMQ's queues, or moves them back (docs/start/from-bullmq.md). */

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
import { printable } from "../terminal/printable.ts";
import { untilInterrupted } from "../terminal/until-interrupted.ts";
import { migrate } from "./migration.ts";
import type { Problem } from "./problems.ts";
import { migrationReport, type Report, rollbackReport, sum } from "./report.ts";
import { countBackendJobs } from "./rollback/backend-jobs.ts";
import { findBackendQueues } from "./rollback/backend-queue.ts";
import { reportOtherPrefixes } from "./rollback/other-prefixes.ts";
import { previewRollback, rollBack } from "./rollback/rollback.ts";
import type { Selection } from "./selection.ts";
import { countJobs } from "./source-jobs.ts";
import { findQueues } from "./source-queue.ts";
import { type Observer, surveyQueues } from "./survey.ts";

const BULLMQ: ServerCommandSpec = {
  name: "bullmq",
  summary: "copy queues from BullMQ 5 or 6, or move them back",
  description:
    "Copy BullMQ's jobs, flows, schedulers, deduplication keys and limits into empty queues, then compare both sides. " +
    "Stop producers and workers first. A migration only reads the source. With --rollback, move the queues back instead. " +
    "Rerun an interrupted command to continue.",
  example: "migrate bullmq --from redis://localhost:6379",
  memory: "loses",
  isReadonly: false,
};

type SourceTlsFlags = { readonly [Name in keyof TlsFlags as `from${Capitalize<Name>}`]: TlsFlags[Name] };

interface MigrateOptions extends ServerOptions, SourceTlsFlags {
  readonly from: string;
  readonly prefix?: readonly string[];
  readonly dryRun?: boolean;
  readonly rollback?: boolean;
}

interface MigrateCall extends ServerCall {
  readonly options: MigrateOptions;
  readonly from: Engine;
  readonly selection: Selection;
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
    .option("--rollback", "move the queues from --url back to BullMQ's keys at --from")
    .option("--dry-run", "check and count without writing; a migration does not connect to the target")
    .action(async (names: string[], options: MigrateOptions) => {
      const { prefix = [DEFAULT_PREFIX] } = options;
      const from = openSource(context, options);
      try {
        // A scan waits for the connection without a time limit.
        await firstContact(from).catch(throwWithSourceFlags);
        const run = options.rollback === true ? runRollback : runMigration;
        await run({ context, spec: BULLMQ, options, from, selection: { prefixes: prefix, names } });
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
    // This keeps the protocol version off BullMQ's server. It does not stop the plain commands of a rollback.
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

async function withSession<Result>(call: ServerCall, work: (session: Session) => Promise<Result>): Promise<Result> {
  return await withEngine(call, async (engine) => {
    await firstContact(engine);
    const session = new Session(() => borrowed(engine), {
      report: (error) => call.context.host.error.write(`${printable(String(error))}\n`),
    });
    try {
      return await work(session);
    } finally {
      await session.close(false);
    }
  });
}

async function runMigration(call: MigrateCall): Promise<void> {
  const { from } = call;
  const sources = await findQueues(from, call.selection);
  await runWithProgress(call, sum(await Promise.all(sources.map(countJobs))), async (observer) => {
    if (call.options.dryRun === true) return migrationReport("dry-run", await surveyQueues(from, sources, observer));
    return await withSession(call, async (session) => {
      const surveys = await surveyQueues(from, sources, observer);
      return migrationReport(await migrate({ ...observer, from, session, surveys }), surveys);
    });
  });
}

async function runRollback(call: MigrateCall): Promise<void> {
  await withSession({ ...call, spec: { ...BULLMQ, needsStore: true } }, async (session) => {
    const queues = await findBackendQueues(session, call.from, call.selection);
    const total = sum(await Promise.all(queues.map(({ store }) => countBackendJobs(store))));
    const run = call.options.dryRun === true ? previewRollback : rollBack;
    const isUnspecified = call.options.prefix === undefined && call.selection.names.length === 0;
    await runWithProgress(call, total, async (observer) => {
      if (isUnspecified) await reportOtherPrefixes(session, queues, observer.onProblem);
      return rollbackReport(await run(queues, observer));
    });
  });
}

async function runWithProgress(
  { context, options: { json = false } }: MigrateCall,
  total: number,
  run: (observer: Observer) => Promise<Report>,
): Promise<void> {
  const { host } = context;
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
      run({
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
  if (json) writeJson(host, { outcome: result.outcome, queues: result.queues, problemCount, problems });
  else host.out.write(result.text(problemCount));
}
