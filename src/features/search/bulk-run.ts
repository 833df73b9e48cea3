/** What the bulk actions that go by state share. */

import type { Logger } from "../../core/engine/ports.ts";
import type { CleanedState } from "../command/operator-commands.ts";
import type { Consequences } from "../job/consequences.ts";
import type { BulkRetryOptions } from "../recovery/retry/bulk-retry.ts";
import type { MatchPages } from "./bulk-scan.ts";
import type { JobFilter } from "./job-filter.ts";
import type { ScanSource } from "./job-selector.ts";
import type { Match } from "./plain-jobs.ts";
import type { UndoGuard } from "./undo-guard.ts";

/** One call of an action, with its options validated. */
export interface BulkRun {
  readonly source: ScanSource & { readonly logger: Logger };
  readonly filter: JobFilter;
  readonly states: readonly CleanedState[];
  readonly pages: MatchPages | readonly Match[][];
  /** Present if the pages list jobs that have not been read. Returns the matches among some of them. */
  readonly readLater?: (ids: string[]) => Promise<Match[]>;
  /** For a removal: the matches that a worker was moving to their lane when it came to them. */
  readonly moved?: MatchPages;
  readonly limit: number;
  readonly suspended: boolean;
  readonly dryRun: boolean;
  readonly report: (done: number) => void;
  readonly retryOptions: BulkRetryOptions;
  readonly guard: UndoGuard;
  readonly consequences: Consequences;
}

/** Yields the matches in chunks that fit under the limit. `taken` counts the jobs that have used it up so far. */
export async function* chunksOf({ pages, limit }: BulkRun, taken: () => number): MatchPages {
  for await (const page of pages) {
    const left = [...page];
    do {
      yield left.splice(0, limit - taken());
      if (taken() >= limit) return;
    } while (left.length > 0);
  }
}
