/** Records the changes made through the dashboard. Entries never contain payloads. */

import type { Ports } from "../../core/engine/ports.ts";

/** One attempted change. */
export interface DashboardAction {
  /** Unix time in ms. */
  readonly at: number;
  /** The user that `authorize` returned, if any. */
  readonly user: string | undefined;
  readonly action: string;
  /** The queue and the other arguments, without payload text. */
  readonly input: Readonly<Record<string, unknown>>;
  /** `ok`, an error code, or `replayed` if the request had already been applied and was sent again. */
  readonly outcome: string;
  /** Why it was refused or has failed. */
  readonly message?: string;
  /** What a save, edit, cancellation, erasure or repair had already changed when it failed. */
  readonly applied?: string;
  /** The number of jobs that a bulk action changed. */
  readonly count: number | undefined;
}

const ENTRIES_MAX = 500;

/** Keeps recent actions in memory and passes each one on for permanent storage. */
export class ActionLog {
  /** Newest first. */
  readonly entries: DashboardAction[] = [];
  readonly #ports: Ports;
  readonly #onAction: (action: DashboardAction) => unknown;

  constructor(ports: Ports, onAction?: (action: DashboardAction) => unknown) {
    this.#ports = ports;
    this.#onAction = onAction ?? ((action) => ports.logger.info("Dashboard action", { action }));
  }

  async record(action: Omit<DashboardAction, "at">): Promise<void> {
    const { payload, batch, until, limit: _limit, home: _home, ...rest } = action.input;
    const input = {
      ...rest,
      ...(payload !== undefined && { payload: "[omitted]" }),
      // A bulk action's `until` also lists the jobs of its batch.
      ...(until !== undefined && { until: (until as { time: number }).time }),
    };
    const entry = { ...action, input, at: this.#ports.clock.now() };
    const [last] = this.entries;
    // The batches of one bulk action appear as a single entry.
    if (Number(batch) > 0 && last !== undefined && identityOf(last) === identityOf(entry)) {
      this.entries[0] = { ...last, count: (last.count ?? 0) + (entry.count ?? 0) };
    } else if (this.entries.unshift(entry) > ENTRIES_MAX) this.entries.pop();
    try {
      await this.#onAction(entry);
    } catch (error) {
      this.#ports.logger.error("The dashboard's onAction hook failed", { error, action: entry });
    }
  }
}

function identityOf({ user, action, input, outcome }: DashboardAction): string {
  return JSON.stringify([user, action, input, outcome]);
}
