/** Runs the doctor of either release on a queue that both may have used. */

import { expect } from "vitest";
import type { Connected, Queue } from "../../../src/index.ts";
import { RECORD_FIELDS } from "../../../src/protocol/registry.generated.ts";
import { currentBuild } from "./release.ts";
import { closing } from "./resources.ts";

/** Whether the text of a finding only names job fields that are newer than its doctor, as the upgrade page warns. */
export function namesOnlyNewFields(text: string): boolean {
  const fields = /has the unknown field (\w+(?:, \w+)*)$/.exec(text)?.[1]?.split(", ");
  return fields?.every((field) => RECORD_FIELDS.some((known) => known === field)) ?? false;
}

/** Expects no findings from the current doctor, and none but new fields from that of the queue's own release. */
export async function expectNoDamage(queue: Queue, options: Connected): Promise<void> {
  const { name } = queue;
  const { findings } = await queue.doctor();
  expect(findings.filter(({ detail }) => !namesOnlyNewFields(detail))).toEqual([]);
  const { api } = currentBuild();
  const current = queue instanceof api.Queue ? queue : closing(new api.Queue(name, options));
  expect((await current.doctor()).findings).toEqual([]);
}
