/**
 * `echomq workers`: lists, pauses and resumes workers.
 */

import { type Command, Option } from "commander";
import { assertWorkerId } from "../../features/admin/control-arguments.ts";
import type { WorkerInfo } from "../../features/admin/worker-registry.ts";
import { queuePauseWarnings } from "../../features/queue/change-warnings.ts";
import type { CommandContext } from "../command-context.ts";
import {
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withQueue,
  writeJson,
} from "../connection/server-command.ts";
import { GONE, reportOutcome } from "../job/outcome.ts";
import { printable } from "../terminal/printable.ts";

const WORKERS: ServerCommandSpec = {
  name: "workers",
  summary: "list, pause or resume workers",
  description:
    "List a queue's workers, most recently seen first. A killed worker stays listed for ten heartbeat " +
    "intervals. Use --pause or --resume to control one worker.",
  example: "workers mail",
  memory: "blind",
  isReadonly: true,
};

/** Unlike listing, pausing needs write access. */
const PAUSE: ServerCommandSpec = { ...WORKERS, isReadonly: false };

interface WorkersOptions extends ServerOptions {
  readonly pause?: string;
  readonly resume?: string;
}

/** Creates the `echomq workers` command. */
export function workersCommand(context: CommandContext): Command {
  return serverCommand(WORKERS)
    .argument("<queue>", "queue name")
    .addOption(new Option("--pause <worker>", "pause this worker").conflicts("resume"))
    .addOption(new Option("--resume <worker>", "resume this worker"))
    .action(async (queue: string, options: WorkersOptions) => {
      const worker = options.pause ?? options.resume;
      if (worker === undefined) await printWorkers(context, queue, options);
      else await setWorkerPaused(context, { queue, worker, isPaused: options.pause !== undefined }, options);
    });
}

async function printWorkers(context: CommandContext, queue: string, options: ServerOptions): Promise<void> {
  const { host } = context;
  const workers = await withQueue({ context, spec: WORKERS, options, queue }, (core) => core.workers());
  if (options.json === true) writeJson(host, { queue, workers });
  else if (workers.length === 0) host.out.write("no workers found for this queue\n");
  else host.out.write(`${workers.map(workerLine).join("\n")}\n`);
}

interface Pause {
  readonly queue: string;
  readonly worker: string;
  readonly isPaused: boolean;
}

async function setWorkerPaused(context: CommandContext, pause: Pause, options: ServerOptions): Promise<void> {
  const { queue, worker, isPaused } = pause;
  assertWorkerId(worker);
  await reportOutcome(
    { context, spec: PAUSE, options, queue },
    {
      id: worker,
      change: async ({ jobs }) => await jobs.pauseWorker(queue, worker, isPaused),
      ...(!isPaused && { warnings: { on: "ok", read: queuePauseWarnings } }),
      meanings: {
        ok: { isGood: true, text: isPaused ? "is paused" : "was resumed" },
        unchanged: { isGood: true, text: isPaused ? "was already paused" : "was not paused" },
        gone: { ...GONE, text: "is not a worker of this queue" },
      },
    },
  );
}

function workerLine({
  id,
  lastSeenAt,
  concurrency,
  names,
  isPaused,
  active,
  startedAt = 0,
  version,
}: WorkerInfo): string {
  const details =
    version === undefined ? "" : `  ${active} active  started ${new Date(startedAt).toJSON()}  v${version}`;
  const served = names === undefined ? "all names" : names.join(", ");
  return printable(
    `${id}  last seen ${new Date(lastSeenAt).toISOString()}  ${concurrency} at once  ${served}${details}${isPaused ? "  paused" : ""}`,
  );
}
