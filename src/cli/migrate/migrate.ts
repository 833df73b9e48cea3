/** `echomq migrate bullmq`: copies BullMQ's queues, or moves them back (docs/operate/migrating-from-bullmq.md). */

import { Command, Option } from "commander";
import type { Engine } from "../../core/engine/engine.ts";
import { borrowed } from "../../core/support/engine-lease.ts";
import { reportLeftOnBullMQ, reportLeftOnEchoMQ } from "../../integrations/bullmq/migration/left-queues.ts";
import { migrate } from "../../integrations/bullmq/migration/migration.ts";
import { MigrationSession } from "../../integrations/bullmq/migration/migration-session.ts";
import { assertNoWorkers } from "../../integrations/bullmq/migration/old-workers.ts";
import { LISTED_MAX, type Problem, problemText } from "../../integrations/bullmq/migration/problems.ts";
import { countBackendJobs } from "../../integrations/bullmq/migration/rollback/backend-jobs.ts";
import { findBackendQueues } from "../../integrations/bullmq/migration/rollback/backend-queue.ts";
import { previewRollback, rollBack } from "../../integrations/bullmq/migration/rollback/rollback.ts";
import type { Selection } from "../../integrations/bullmq/migration/selection.ts";
import { countJobs } from "../../integrations/bullmq/migration/source-jobs.ts";
import { findQueues } from "../../integrations/bullmq/migration/source-queue.ts";
import { type Observer, type Phase, surveyQueues } from "../../integrations/bullmq/migration/survey.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { readConnectionText } from "../../runtime/connection/connection-text.ts";
import { append } from "../argument/repeated-flags.ts";
import { withoutAbsent } from "../argument/without-absent.ts";
import { CliError } from "../cli-error.ts";
import type { CommandContext } from "../command-context.ts";
import { defineServerCommand } from "../connection/define-command.ts";
import {
  firstContact,
  type ServerCall,
  type ServerOptions,
  withAccess,
  withEngine,
  writeJson,
} from "../connection/server-command.ts";
import { type TlsFlags, withTlsFlags } from "../connection/tls-options.ts";
import { EXIT } from "../exit-codes.ts";
import { SILENT_LOGGER } from "../terminal/host-logger.ts";
import { printable } from "../terminal/printable.ts";
import { untilInterrupted } from "../terminal/until-interrupted.ts";
import { migrationReport, type Report, rollbackReport, sum } from "./report.ts";

type SourceTlsFlags = { readonly [Name in keyof TlsFlags as `from${Capitalize<Name>}`]: TlsFlags[Name] };

interface MigrateOptions extends ServerOptions, SourceTlsFlags {
  readonly from: string;
  readonly prefix?: readonly string[];
  readonly allPrefixes?: boolean;
  readonly dryRun?: boolean;
  readonly rollback?: boolean;
}

interface MigrateCall extends ServerCall<MigrateOptions> {
  readonly from: Engine;
  readonly selection: Selection;
}

/** Phases of a rollback that go through BullMQ's jobs, which the total does not count. */
const UNCOUNTED: ReadonlySet<Phase> = new Set(["checking", "clearing"]);

const EXAMPLE = "migrate bullmq --from redis://localhost:6379";

const bullmqCommand = defineServerCommand<MigrateOptions>({
  name: "bullmq",
  summary: "copy queues from BullMQ 5 or 6, or move them back",
  description:
    "Copy BullMQ's jobs, flows, schedulers, deduplication keys and limits into empty queues, then compare both sides. " +
    "Stop producers and workers first. A migration only reads the source. With --rollback, move the queues back instead. " +
    "Rerun an interrupted command to continue.",
  example: EXAMPLE,
  storesJobs: true,
  isReadonly: false,
  declare: (command) =>
    withTlsFlags(command, "--from-tls")
      .argument("[queues...]", "BullMQ queues, as name or prefix:name (default: all queues with the prefix)")
      .requiredOption("--from <url>", "URL of BullMQ's server")
      .option("--prefix <prefix>", "BullMQ's key prefix; repeat for several (default: bull)", append)
      .addOption(new Option("--all-prefixes", "take the queues of every prefix").conflicts("prefix"))
      .option("--rollback", "move the queues from --url back to BullMQ's keys at --from")
      .option("--dry-run", "check and count without writing; a migration does not connect to the target"),
  async run(call, names: string[]) {
    const { options } = call;
    const prefixes = options.allPrefixes === true ? "all" : options.prefix;
    const from = openSource(call);
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => from.close());
    // A scan waits for the connection without a time limit.
    await firstContact(from).catch(throwWithSourceFlags);
    const run = options.rollback === true ? runRollback : runMigration;
    await run({ ...call, from, selection: { prefixes, names } });
  },
});

/** Creates the `echomq migrate` command. */
export function migrateCommand(context: CommandContext): Command {
  return new Command("migrate")
    .summary("copy queues from BullMQ")
    .description("Copy queues from another job queue library.")
    .addHelpText("after", `\nExample:\n  echomq ${EXAMPLE} --dry-run --json`)
    .addCommand(bullmqCommand(context));
}

function openSource({ openEngine, options }: ServerCall<MigrateOptions>): Engine {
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
  return openEngine({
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

async function withSession<Result>(
  call: ServerCall,
  work: (session: MigrationSession) => Promise<Result>,
): Promise<Result> {
  return await withEngine(call, async (engine) => {
    await firstContact(engine);
    const session = new MigrationSession(() => borrowed(engine), {
      report: (error) => call.host.error.write(`${printable(String(error))}\n`),
    });
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => session.close(false));
    return await work(session);
  });
}

async function runMigration(call: MigrateCall): Promise<void> {
  const { from, selection } = call;
  const { sources, found } = await findQueues(from, selection);
  await runWithProgress(call, sum(await Promise.all(sources.map(countJobs))), async (observer) => {
    if (call.options.dryRun === true) {
      await reportLeftOnBullMQ({ from, found }, selection, observer);
      return migrationReport("dry-run", await surveyQueues(from, sources, observer));
    }
    return await withSession(call, async (session) => {
      await reportLeftOnBullMQ({ from, found, session }, selection, observer);
      const copy = async () => {
        await assertNoWorkers(from, sources, { canWait: false });
        const surveys = await surveyQueues(from, sources, observer);
        return migrationReport(await migrate({ ...observer, from, session, surveys }), surveys);
      };
      return await session.exclusively(copy, () => observer.onProgress("waiting", 0));
    });
  });
}

async function runRollback(call: MigrateCall): Promise<void> {
  await withSession(withAccess(call, { needsStore: true }), async (session) => {
    const queues = await findBackendQueues(session, call.from, call.selection);
    const total = sum(await Promise.all(queues.map(({ store }) => countBackendJobs(store))));
    const run = call.options.dryRun === true ? previewRollback : rollBack;
    await runWithProgress(call, total, async (observer) => {
      await reportLeftOnEchoMQ(session, call.selection, observer);
      return rollbackReport(await run(queues, observer));
    });
  });
}

async function runWithProgress(
  call: MigrateCall,
  total: number,
  run: (observer: Observer) => Promise<Report>,
): Promise<void> {
  const { host } = call;
  const { json = false } = call.options;
  const lists = { problem: [] as Problem[], note: [] as Problem[] };
  const counts = { problem: 0, note: 0 };
  const listAs = (type: keyof typeof lists) => (item: Problem) => {
    const line = printable(`${type === "note" ? "note: " : ""}${problemText(item)}`);
    if (++counts[type] <= LISTED_MAX && json) lists[type].push(item);
    else host.error.write(`${host.error.isTerminal ? "\r\u001b[2K" : ""}${line}\n`);
  };
  const doneIn: Partial<Record<Phase, number>> = {};
  let phase: Phase = "reading";
  const { result } = await untilInterrupted(host, {
    shownOn: json ? undefined : host,
    progress: () => progressOf(phase, { done: doneIn[phase] ?? 0, total }),
    work: (checkInterrupt) =>
      run({
        onProblem: listAs("problem"),
        onNote: listAs("note"),
        onProgress(current, jobs) {
          const done = (doneIn[current] ?? 0) + jobs;
          doneIn[current] = done;
          phase = current;
          checkInterrupt(done);
        },
      }),
  });
  if (result === undefined) {
    host.error.write("interrupted: rerun the command to continue\n");
    return call.setExitCode(EXIT.interrupted);
  }
  if (counts.problem > 0) call.setExitCode(EXIT.failed);
  if (!json) return host.out.write(result.text(counts.problem));
  const { outcome, queues } = result;
  writeJson(host, {
    outcome,
    queues,
    problemCount: counts.problem,
    problems: lists.problem,
    noteCount: counts.note,
    notes: lists.note,
  });
}

function progressOf(phase: Phase, { done, total }: { done: number; total: number }): { share: number; text: string } {
  if (phase === "waiting") return { share: 0, text: "waiting for another migration, or for its lock to expire" };
  if (UNCOUNTED.has(phase)) return { share: 0, text: `${phase}: ${done} jobs on BullMQ` };
  return { share: done / Math.max(total, done, 1), text: `${phase}: ${done} of ${Math.max(total, done)} jobs` };
}
