/** The option that every class shares which reads jobs. */

import type { HistoryOption } from "../runtime/history/open-history.ts";

/** Says where a client reads history. */
export interface ReadingHistory {
  /**
   * The database from which it reads the jobs that have left memory: `sqlite:PATH`, `postgres://…` or a `pg.Pool`. With
   * `false`, it sees only memory. Default: `ECHOMQ_HISTORY`.
   */
  readonly history?: HistoryOption | undefined;
}
