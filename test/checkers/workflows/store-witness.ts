/** Reads what an embedded store has for a step at the moment when a handler reports on it (docs/protocol/steps.md). */

import type { ServerAdapter } from "../../../src/storage/embedded/server-adapter.ts";
import type { Report } from "./history.ts";

export class StoreWitness {
  readonly #store: ServerAdapter;
  /** The job hash and the claim of each run that has begun since the latest failover. */
  readonly #runs = new Map<string, { readonly row: string; readonly token: string }>();

  constructor(store: ServerAdapter) {
    this.#store = store;
  }

  /** Adds `stored` to a report, if its run still holds the job. */
  annotate(report: Report): Report {
    if (report.type === "action" && report.action.do === "fail over") this.#runs.clear();
    if (report.type === "run") {
      const [row = ""] = this.#read("KEYS", `emq:*:job:${report.job}`);
      const token = this.#tokenOf(row);
      if (token !== undefined) this.#runs.set(report.run, { row, token });
    }
    if (report.type !== "got" && report.type !== "begin") return report;
    const run = this.#runs.get(report.run);
    if (run === undefined || this.#tokenOf(run.row) !== run.token) return report;
    const field = report.type === "begin" && report.undoes ? `i:{undo}${report.step}` : `s:${report.step}`;
    const [header, result] = this.#read("HMGET", `${run.row}:steps`, field)[0]?.split("\n") ?? [];
    const { state } = header === undefined ? { state: "absent" } : (JSON.parse(header) as { state: string });
    return { ...report, stored: { state, result } };
  }

  #tokenOf(row: string): string | undefined {
    const [state, token] = this.#read("HMGET", row, "state", "attempts");
    return state === "active" ? token : undefined;
  }

  #read(command: string, ...args: string[]): (string | undefined)[] {
    return (this.#store.run(command, args) as (string | false)[]).map((value) => value || undefined);
  }
}
