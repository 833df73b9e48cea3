/** The migration from BullMQ as a function (docs/operate/migrating-from-bullmq.md). */

import type { ConnectionOptions } from "bullmq";
import type { Logger } from "../../core/engine/ports.ts";
import { type DurationInput, durationMs } from "../../core/support/duration.ts";
import { assertKnownOptions, checkedLogger, invalidOption } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { reserveKey } from "../../protocol/key.ts";
import type { ConnectionInput } from "../../runtime/connection/connection-input.ts";
import { connectWithRealClock } from "../../runtime/connection/real-clock.ts";
import { connectionOf, withTimeouts } from "./connection-options.ts";
import { MigrationSession } from "./migration/migration-session.ts";
import { LISTED_MAX, type Problem, problemText } from "./migration/problems.ts";
import { migrateAtStartup } from "./migration/startup-migration.ts";
import { type MigratedQueue, type Phase, summaryOf } from "./migration/survey.ts";

export interface MigrationOptions {
  /** BullMQ's server: a URL, or the `connection` option of your queues. Its keys are only read. */
  readonly from: string | ConnectionOptions;
  /** The server or folder that receives the queues. Default: the same server. */
  readonly to?: ConnectionInput | undefined;
  /** BullMQ's key prefixes. `"all"` includes those of other applications in the database. Default: `["bull"]`. */
  readonly prefixes?: readonly string[] | "all" | undefined;
  /** Names such as `mail` or `shop:mail`. Those that BullMQ lacks are ignored. Default: all queues of the prefixes. */
  readonly queues?: readonly string[] | undefined;
  /** How long to wait for old workers to stop and their locks to expire. Default: 60 seconds. */
  readonly workerTimeout?: DurationInput | undefined;
  /** Stops waiting or copying. The next call continues. */
  readonly signal?: AbortSignal | undefined;
  /** Receives every problem as a warning. */
  readonly logger?: Logger | undefined;
}

export interface MigrationResult {
  /** The queues that this call copied. It is empty on a new installation and on later calls. */
  readonly queues: readonly MigratedQueue[];
  /** The first 1,000 items that were left behind and need attention. */
  readonly problems: readonly Problem[];
  /** The first 1,000 items that were changed, or left behind as expected. */
  readonly notes: readonly Problem[];
}

const KNOWN = ["from", "to", "prefixes", "queues", "workerTimeout", "signal", "logger"];

/**
 * Copies the queues of BullMQ 5 or 6 to EchoMQ, each of them once. Await it at every startup, before you create a queue
 * or worker. If several processes call it, one copies and the others wait. It rejects with `jobs_active` if the old
 * version's workers keep running.
 *
 * @example
 * await migrateFromBullMQ({ from: "redis://localhost:6379", queues: ["mail"] });
 */
export async function migrateFromBullMQ(options: MigrationOptions): Promise<MigrationResult> {
  checkOptions(options);
  const { prefixes, queues: names = [], workerTimeout = "60s", signal } = options;
  const timeoutMs = durationMs(workerTimeout, "workerTimeout");
  signal?.throwIfAborted();
  const server = withTimeouts(connectionOf(options.from), { isWorker: true });
  const target = withTimeouts(options.to ?? server, { isWorker: true });
  const source = connectWithRealClock({ ...(server as object), isReadonly: true });
  const from = source.engine;
  let session: MigrationSession | undefined;
  try {
    const logger = checkedLogger(options.logger, from.ports.logger);
    const warn = (message: string) => logger.warn(message, { code: "bullmq_migration" });
    session = new MigrationSession(() => connectWithRealClock(target), { report: (error) => warn(String(error)) });
    // A scan waits for the connection without a time limit.
    await from.command(["GET", reserveKey("version")]);
    const { problems, notes, ...observer } = observe(warn, signal);
    const deadline = from.ports.clock.now() + timeoutMs;
    const surveys = await migrateAtStartup({ ...observer, from, session, selection: { prefixes, names }, deadline });
    return { queues: surveys.map(summaryOf), problems, notes };
  } finally {
    await Promise.all([session?.close(false), source.release()]);
  }
}

function checkOptions(options: MigrationOptions | undefined): void {
  assertKnownOptions(options, { owner: "migrateFromBullMQ", known: KNOWN });
  const { from, to, prefixes, queues } = options ?? {};
  const isServer = typeof from === "string" ? !/^\s*(?:memory:|file:|$)/i.test(from) : typeof from === "object" && from;
  if (!isServer) throw invalidOption("from", "the URL or connection options of BullMQ's server", from);
  if (typeof to === "string" && /^\s*(?:memory:|$)/i.test(to))
    throw new EchoMQError(
      "invalid_option",
      "to must be a server or a folder, or every startup would copy the jobs again",
    );
  for (const [name, list] of Object.entries({ queues, prefixes: prefixes === "all" ? undefined : prefixes })) {
    const isList = Array.isArray(list) && list.length > 0 && list.every((item) => typeof item === "string");
    if (list !== undefined && !isList) throw invalidOption(name, "an array of at least one string", list);
  }
}

function observe(warn: (message: string) => void, signal: AbortSignal | undefined) {
  const problems: Problem[] = [];
  const notes: Problem[] = [];
  let hasWaited = false;
  return {
    problems,
    notes,
    onProblem: (problem: Problem) => {
      warn(problemText(problem));
      if (problems.length < LISTED_MAX) problems.push(problem);
    },
    onNote: (note: Problem) => {
      if (notes.length < LISTED_MAX) notes.push(note);
    },
    onProgress: (phase: Phase) => {
      signal?.throwIfAborted();
      if (phase !== "waiting" || hasWaited) return;
      hasWaited = true;
      warn("The migration from BullMQ is waiting for another migration, or for old workers to stop");
    },
  };
}
