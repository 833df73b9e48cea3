/** Runs the doctor of either release on a queue that both may have used. */

import { expect } from "vitest";
import type { Connected, Queue } from "../../../src/index.ts";
import { currentBuild } from "./release.ts";
import { closing } from "./resources.ts";

const FAILURE_TIME = /^has the score \d{13}$/;
const NEW_INDEX = /:(?:job:\w{14}:states|gindex:(?:cancelled|retries|tags))$/;
const UNKNOWN_KEY = /^(?:no type of spec\/keys\.json|is not an EchoMQ key)$/;
const NEW_FIELDS =
  /^has the unknown field(?: (?:cancel_cause|claim_expires|death_cause|history:\d+|history_next|kept|limiter_since|log:\d+|log_next|ready_at|started_at|successor|suspended|tags|tries_until|withdrawn|worker),?)+$/;

/** Expects no findings, except those of an old doctor about data that it does not know. */
export async function expectNoDamage(queue: Queue, options: Connected): Promise<void> {
  const { name } = queue;
  const { findings } = await queue.doctor();
  expect(findings.filter((finding) => !isNewData(finding))).toEqual([]);
  const { api } = currentBuild();
  const current = queue instanceof api.Queue ? queue : closing(new api.Queue(name, options));
  expect((await current.doctor()).findings).toEqual([]);
}

/** Whether an old doctor's finding only describes a new index, job history, or a time or mark that a job now has. */
export function isNewData({ key, detail }: { key: string; detail: string }): boolean {
  if (NEW_INDEX.test(key)) return UNKNOWN_KEY.test(detail);
  return (key.endsWith(":dead") ? FAILURE_TIME : NEW_FIELDS).test(detail);
}
