/** Runs the doctor of either release on a queue that both may have used. */

import { expect } from "vitest";
import type { Connected, Queue } from "../../../src/index.ts";
import { currentBuild } from "./release.ts";
import { closing } from "./resources.ts";

/** Expects no findings from the doctor of the queue's own release, nor from the current one. */
export async function expectNoDamage(queue: Queue, options: Connected): Promise<void> {
  const { name } = queue;
  const { findings } = await queue.doctor();
  expect(findings).toEqual([]);
  const { api } = currentBuild();
  const current = queue instanceof api.Queue ? queue : closing(new api.Queue(name, options));
  expect((await current.doctor()).findings).toEqual([]);
}
