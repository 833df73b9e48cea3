/** A line of deduplicated jobs, in which a retried workflow waits ahead of the newest add. New in 0.12.0. */

import { expect } from "vitest";
import type { Handler } from "../../../src/index.ts";
import { expectNoDamage } from "./doctor.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { KEPT, withoutStackTraces } from "./sample-workflows.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const LATEST = { ...KEPT, deduplication: { id: "report", replace: true, keepLastIfActive: true } } as const;

/** Returns the versions that it has indexed, each with the version that its first step had read. */
function startWorker({ api }: Build, connection: string, { isFirst }: { isFirst: boolean }) {
  const indexed: string[] = [];
  const save: Handler = async ({ data }, { step }) => {
    await step.version(1);
    const read = await step.run("read", () => String(data));
    if (isFirst && data === "retried") throw new api.UnrecoverableError("the index is down");
    if (data === "holder") await step.wait("go");
    await step.run("index", () => void indexed.push(`${String(data)} ${read}`));
  };
  const worker = closing(new api.Worker("documents", { save }, { connection, logger })).on("failed", () => {});
  return { worker, indexed };
}

export function writeFollowers(build: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new build.api.Queue("documents", { connection, logger });
    const { worker } = startWorker(build, connection, { isFirst: true });
    const retried = await queue.add("save", "retried", { ...LATEST, removeOnFail: false });
    await expect.poll(() => queue.getState(retried.id), PATIENCE).toBe("dead");
    const holder = await queue.add("save", "holder", LATEST);
    await expect.poll(() => queue.getState(holder.id), PATIENCE).toBe("scheduled");
    await worker.close();
    await queue.retry(retried.id, { force: true });
    await queue.add("save", "newest", LATEST);
    expect(await queue.getJobCounts("scheduled")).toEqual({ scheduled: 3 });
    await queue.close();
  });
}

/** Checks that the line keeps its order, and that the next add replaces only its last job. */
export async function expectFollowersRunInOrder(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("documents", { connection, logger }));
  await queue.add("save", "newer still", LATEST);
  const holder = (await queue.getJobs("scheduled")).find(({ data }) => data === "holder");
  await queue.send(holder!.id, "go", null);
  const { worker, indexed } = startWorker(build, connection, { isFirst: false });
  await expect.poll(() => queue.getJobCounts("completed"), PATIENCE).toEqual({ completed: 3 });
  await worker.close();
  expect(indexed).toEqual(["holder holder", "retried retried", "newer still newer still"]);
  await expectNoDamage(queue, { connection });
}
