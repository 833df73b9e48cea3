/** The columns that the lists of memory and of history share. Each is left out if no job has a value for it. */

import type { Column } from "../../component/table.tsx";
import { hrefWith } from "../route.ts";

interface Job {
  readonly state: string;
  readonly error: string | undefined;
  readonly lane: string | undefined;
}

export function errorColumn(jobs: readonly Job[]): Column<Job> | false {
  const cell = ({ error, state }: Job) =>
    error && (
      <span class={state === "completed" ? "clip muted" : "clip toned bad"} title={error}>
        {error}
      </span>
    );
  return jobs.some((job) => job.error) && ["Last error", cell, "fill desktop"];
}

/** A phone has no room for that column. */
export function PhoneError({ error, state }: Job) {
  return error ? (
    <small class={`activity phone-only ${state === "completed" ? "" : "toned bad"}`}>{error}</small>
  ) : null;
}

export function laneColumn(jobs: readonly Job[]): Column<Job> | false {
  const cell = ({ lane }: Job) =>
    lane && (
      <a class="clip" href={hrefWith({ lane })}>
        {lane}
      </a>
    );
  return jobs.some((job) => job.lane) && ["Lane", cell, "desktop"];
}
