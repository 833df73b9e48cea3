/** Runs the doctor of either release on a queue that both may have used. */

import { expect } from "vitest";
import type { Connected, Queue } from "../../src/index.ts";
import { currentBuild } from "./release.ts";
import { closing } from "./resources.ts";

const FAILURE_TIME = /^has the score \d{13}$/;
const HISTORY_FIELDS =
  /^has the unknown field(?: (?:claim_expires|history:\d+|history_next|log:\d+|log_next|ready_at|started_at|worker),?)+$/;

/** Expects no findings, except that 0.1.0 does not recognize job history or the failure times of dead jobs. */
export async function expectNoDamage(queue: Queue, options: Connected): Promise<void> {
  const { name } = queue;
  const { findings } = await queue.doctor();
  expect(findings.filter((finding) => !isNewData(finding))).toEqual([]);
  const { api } = currentBuild();
  const current = queue instanceof api.Queue ? queue : closing(new api.Queue(name, options));
  expect((await current.doctor()).findings).toEqual([]);
}

/** Whether a finding of the 0.1.0 doctor only describes job history, or a log, ready, failure or expiry time. */
export function isNewData({ key, detail }: { key: string; detail: string }): boolean {
  return (key.endsWith(":dead") ? FAILURE_TIME : HISTORY_FIELDS).test(detail);
}
