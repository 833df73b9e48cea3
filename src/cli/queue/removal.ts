/**
 * Shared steps of bulk removals: count, confirm, delete in batches, report. `--dry-run` only counts and is read-only.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { QueuePlace } from "../../features/command/queue-keys.ts";
import { isKnownToServer } from "../../features/history/history-reader.ts";
import { SnapshotCommands } from "../../features/history/snapshot-commands.ts";
import type { QueueCore } from "../../features/queue/queue.ts";
import type { BulkRemovalOptions } from "../../features/search/undo-guard.ts";
import {
  type QueueCall,
  type ServerOptions,
  withAccess,
  withQueue,
  writeOutput,
} from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { type Output, paint } from "../host.ts";
import { assertCanConfirm, isConfirmed } from "../terminal/confirm.ts";
import { SkipReport } from "../terminal/skip-report.ts";
import { inSlices } from "../terminal/sliced-work.ts";

/** The option that lets a bulk action on scheduled jobs include workflows in progress. */
export const SUSPENDED_OPTION = ["--suspended", "include workflows in progress, which have started a step"] as const;

/** The option that lets a bulk removal include workflows that owe an undo, and owed jobs. */
export const FORCE_OPTION = [
  "--force",
  "include jobs that undos or shields have added, and workflows whose undos have failed or not run",
] as const;

/** Options shared by removal commands. */
export interface RemovalOptions extends ServerOptions {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
  readonly suspended?: boolean;
  readonly force?: boolean;
}

/** A preview of a removal. */
export interface RemovalPreview {
  readonly total: number;
  /** Text for the prompt and `--dry-run`: `30 pending jobs of mail`. */
  readonly text: string;
  /** Describes related jobs that are kept: `12 in lanes stay`. */
  readonly stays?: string;
  /** Extra JSON fields. */
  readonly details?: Readonly<Record<string, unknown>>;
}

/** The options that every removal passes on to the library. */
type RemovalHooks = BulkRemovalOptions & { readonly onProgress: (done: number) => void };

/** One removal. */
export interface Removal {
  /** Counts matching jobs. Throws if removal is not allowed. */
  readonly preview: (queue: QueueCore, engine: Engine, guard: BulkRemovalOptions) => Promise<RemovalPreview>;
  /** Removes the jobs and returns the count. */
  readonly remove: (queue: QueueCore, found: RemovalPreview, hooks: RemovalHooks) => Promise<number>;
  /** Request fields echoed in JSON: `{ state: "dead" }`. */
  readonly wish: Readonly<Record<string, unknown>>;
  /** Whether to run even if no jobs match. Default false. */
  readonly isAlwaysDue?: boolean;
  /** Builds the success message from the count. */
  readonly successText: (removed: number) => string;
  /** Appended to the interruption message. */
  readonly interrupted?: string;
}

/** The outcome in JSON output. */
type Outcome = "removed" | "nothing" | "declined" | "would-remove" | "interrupted";

/** Runs a removal and sets the exit code. Throws CliError `needs_yes` if it cannot prompt. */
export async function runRemoval(call: QueueCall<RemovalOptions>, removal: Removal): Promise<void> {
  const { host, queue } = call;
  const { yes = false, dryRun = false, force = false } = call.options;
  if (!dryRun) assertCanConfirm(call, "preview with --dry-run");
  await withQueue(withAccess(call, { isReadonly: dryRun }), async (core, engine) => {
    const skips = new SkipReport();
    const guard = { force, onSkip: skips.onSkip };
    const found = await removal.preview(core, engine, guard);
    const end = (outcome: Outcome, removed = 0) => {
      const document = {
        queue,
        ...removal.wish,
        outcome,
        found: found.total,
        removed,
        ...found.details,
        ...skips.json(),
      };
      writeOutput(call, document, `${endText(removal, { outcome, removed, found }, host.out)}\n${skips.text(queue)}`);
      call.setExitCode(EXIT_OF[outcome]);
    };
    if (dryRun) return end("would-remove");
    if (found.total === 0 && removal.isAlwaysDue !== true) return end("nothing");
    if (!yes && !(await isConfirmed(host, await questionOf({ engine, queue }, found)))) return end("declined");
    const work = (onProgress: (done: number) => void) => removal.remove(core, found, { ...guard, onProgress });
    const { done, isInterrupted } = await inSlices(call, { total: found.total, work });
    end(isInterrupted ? "interrupted" : "removed", done);
  });
}

/** Somebody who removes jobs to be rid of their data must learn that history keeps it. */
async function questionOf({ engine, queue }: QueuePlace, { text }: RemovalPreview): Promise<string> {
  const hasHistory = await isKnownToServer(new SnapshotCommands(engine, queue));
  return hasHistory ? `History will keep the jobs' data. Remove ${text}?` : `Permanently remove ${text}?`;
}

/** The result of a removal. */
interface RemovalEnd {
  readonly outcome: Outcome;
  readonly removed: number;
  readonly found: RemovalPreview;
}

const EXIT_OF: Readonly<Record<Outcome, number>> = {
  removed: EXIT.ok,
  nothing: EXIT.ok,
  "would-remove": EXIT.ok,
  declined: EXIT.failed,
  interrupted: EXIT.interrupted,
};

function endText({ successText, interrupted = "" }: Removal, end: RemovalEnd, out: Output): string {
  const { outcome, removed, found } = end;
  const stays = found.stays === undefined ? "" : `; ${found.stays}`;
  switch (outcome) {
    case "removed":
      return `${paint(out, "good", "ok")}  ${successText(removed)}${stays}`;
    case "nothing":
      return `nothing to remove${stays}`;
    case "declined":
      return "nothing was removed";
    case "would-remove":
      return `would remove ${found.text}${stays}`;
    case "interrupted":
      return `interrupted: about ${removed} jobs were removed${interrupted}`;
  }
}
