/** `echomq queues`: lists a server's queues. */

import type { Command } from "commander";
import type { Engine } from "../../core/engine/engine.ts";
import { Jobs } from "../../features/command/job-commands.ts";
import { readQueueNames } from "../../features/command/queue-names.ts";
import { COUNT_WORDS, type CountWord } from "../../features/command/state-names.ts";
import type { CommandContext } from "../command-context.ts";
import {
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withEngine,
  writeJson,
} from "../connection/server-command.ts";
import { type Output, paint } from "../host.ts";
import { printable } from "../terminal/printable.ts";

const QUEUES: ServerCommandSpec = {
  name: "queues",
  summary: "list the queues of a server",
  description:
    "List queues, one per line. A queue is registered when its first job is added. With --scan, or if none " +
    "are registered, all server keys are scanned for queues created by other clients.",
  example: "queues --counts",
  memory: "blind",
  isReadonly: true,
};

/** Maximum queues counted concurrently. */
const QUEUES_AT_ONCE = 50;

interface QueuesOptions extends ServerOptions {
  readonly scan?: boolean;
  readonly counts?: boolean;
}

/** A queue as JSON. */
interface QueueReport {
  readonly queue: string;
  readonly isPaused?: boolean;
  readonly counts?: Readonly<Record<CountWord, number>>;
}

/** Creates the `echomq queues` command. */
export function queuesCommand(context: CommandContext): Command {
  return serverCommand(QUEUES)
    .option("--scan", "also scan all server keys")
    .option("--counts", "show job counts for each queue")
    .action(async (options: QueuesOptions) => {
      const { host } = context;
      const { scan = false, counts = false } = options;
      const queues = await withEngine({ context, spec: QUEUES, options }, async (engine) => {
        const names = await readQueueNames(engine, { scan });
        return counts ? await countedQueues(engine, names) : names.map((queue): QueueReport => ({ queue }));
      });
      if (options.json === true) writeJson(host, { queues });
      else if (queues.length === 0) host.out.write("no queues found\n");
      else host.out.write(`${queueLines(queues, host.out).join("\n")}\n`);
    });
}

async function countedQueues(engine: Engine, names: readonly string[]): Promise<QueueReport[]> {
  const jobs = new Jobs(engine);
  const reports: QueueReport[] = [];
  for (let at = 0; at < names.length; at += QUEUES_AT_ONCE) {
    const some = names.slice(at, at + QUEUES_AT_ONCE).map(async (queue) => {
      const [counts, isPaused] = await Promise.all([jobs.getCounts(queue, COUNT_WORDS), jobs.isPaused(queue)]);
      return { queue, isPaused, counts };
    });
    reports.push(...(await Promise.all(some)));
  }
  return reports;
}

/** Formats names and counts in aligned columns. */
function queueLines(queues: readonly QueueReport[], out: Output): string[] {
  const names = queues.map(({ queue }) => printable(queue));
  if (queues.every(({ counts }) => counts === undefined)) return names;
  const nameWidth = Math.max(...names.map((name) => name.length));
  const widths = COUNT_WORDS.map((word) =>
    Math.max(word.length, ...queues.map(({ counts }) => String(counts?.[word] ?? "").length)),
  );
  const row = (cells: readonly string[]) => cells.map((cell, at) => `  ${cell.padStart(widths[at] ?? 0)}`).join("");
  const lines = queues.map(({ counts, isPaused }, at) => {
    const cells = row(COUNT_WORDS.map((word) => String(counts?.[word] ?? "")));
    const pause = isPaused === true ? paint(out, "note", "  paused") : "";
    return `${paint(out, "strong", (names[at] ?? "").padEnd(nameWidth))}${cells}${pause}`;
  });
  return [paint(out, "faint", `${" ".repeat(nameWidth)}${row(COUNT_WORDS)}`), ...lines];
}
