/** The stored form of a job's log lines, and the times and attempt numbers that `LOG` stores in the job hash. */

import type { Engine } from "../../core/engine/engine.ts";
import { bytesFrom, textOf } from "../../protocol/bytes.ts";
import { LOG_STAMPS_MAX } from "../../protocol/shared-values.ts";
import { dataBytes } from "../command/command-arguments.ts";
import { listOf } from "../command/command-reply.ts";
import { Jobs } from "../command/job-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { textsOf } from "../payload/engine-texts.ts";
import type { StoredTexts } from "../payload/stored-texts.ts";

/** A log line. At most the newest 1000 lines have `at` and `attempt`. */
export interface LogEntry {
  readonly line: string;
  /** Server milliseconds. */
  readonly at: number | undefined;
  /** The job's claim count at that time; 0 before its first run. */
  readonly attempt: number | undefined;
}

/** Maximum read attempts while a log keeps growing. The last result is used. */
const READS_MAX = 3;

/** Returns what to store for a log line. */
export function storedLine(line: string, texts: StoredTexts): string {
  return texts.isEncrypting ? texts.seal(dataBytes(line)) : line;
}

/** Reverses {@link storedLine}. */
export function lineText(stored: Uint8Array, texts: StoredTexts): string {
  return texts.open(textOf(bytesFrom(stored)));
}

/** Returns a job's log entries, oldest first, or `gone`. */
export async function readLogEntries(engine: Engine, queue: string, id: string): Promise<LogEntry[] | "gone"> {
  const row = new QueueKeys(queue).row(id);
  const readNext = () => engine.command(["HGET", row, "log_next"]);
  for (let read = 1; ; read++) {
    const [next, lines, after] = await Promise.all([readNext(), new Jobs(engine).getLogs(queue, id), readNext()]);
    if (lines === "gone") return lines;
    if (next !== after && read < READS_MAX) continue;
    const length = next === null ? 0 : Math.min(lines.length, LOG_STAMPS_MAX);
    const fields = Array.from(
      { length },
      (_, at) => `log:${(Number(next) - length + at + LOG_STAMPS_MAX) % LOG_STAMPS_MAX}`,
    );
    const stamps = length === 0 ? [] : listOf(await engine.command(["HMGET", row, ...fields]));
    return joinStamps(
      lines,
      stamps.filter((stamp) => typeof stamp === "string"),
      textsOf(engine, queue),
    );
  }
}

/** Pairs from the end. A stamp holds its line's length, so that lines from older clients can be skipped. */
function joinStamps(lines: Uint8Array[], stamps: string[], texts: StoredTexts): LogEntry[] {
  const entries = lines.reverse().map((bytes): LogEntry => {
    const line = lineText(bytes, texts);
    const [at, attempt, length] = stamps.at(-1)?.split(" ").map(Number) ?? [];
    if (length !== bytes.length) return { line, at: undefined, attempt: undefined };
    stamps.pop();
    return { line, at, attempt };
  });
  return entries.reverse();
}
