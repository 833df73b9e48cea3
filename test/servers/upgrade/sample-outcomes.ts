/** Errors that are stored with a mark, and reused `jobId`s whose last job did not succeed. New in 0.10.0. */

import { expect } from "vitest";
import type { Connected } from "../../../src/index.ts";
import { expectNoDamage } from "./doctor.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { withoutStackTraces } from "./sample-workflows.ts";

/** Its last line looks like a stack frame, so it is stored with an empty line after it. */
const MEETING = "cannot book the room\n    at noon";
const FRAME = "at book (rooms.js:3:7)";

export function writeOutcomes({ api }: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new api.Queue("outcomes", { connection });
    const handlers = {
      declined: () => Promise.reject(Object.assign(new api.UnrecoverableError("no funds"), { name: "Declined" })),
      meeting: () => Promise.reject(Object.assign(new Error(MEETING), { stack: `Error: ${MEETING}\n    ${FRAME}` })),
      succeed: () => "old.pdf",
      fail: () => Promise.reject(new Error("no file")),
    };
    const worker = closing(new api.Worker("outcomes", handlers, { connection })).on("failed", () => {});
    for (const name of ["declined", "meeting"])
      await queue.add(name, 1, { jobId: name, attempts: 1, removeOnFail: false });
    await expect.poll(() => queue.getJobCounts("dead"), PATIENCE).toEqual({ dead: 2 });
    const reused = (jobId: string) => ({ jobId, keepResult: "1d", removeOnFail: true, attempts: 1 }) as const;
    for (const jobId of ["failed", "removed"]) await queue.addAndWait("succeed", 1, { opts: reused(jobId) });
    await expect(queue.addAndWait("fail", 1, { opts: reused("failed") })).rejects.toThrow("no file");
    await queue.add("succeed", 1, { ...reused("removed"), delay: "1h" });
    await queue.remove("removed");
    await Promise.all([worker.close(), queue.close()]);
  });
}

export async function expectErrorsKeepMarks({ api }: Build, connection: string): Promise<void> {
  const queue = closing(new api.Queue("outcomes", { connection }));
  const errorOf = async (jobId: string) => (await queue.getJob(jobId))?.history.at(-1)?.error;
  const declined = { name: "Declined", message: "no funds", errors: [], extendsUnrecoverable: true };
  expect(await errorOf("declined")).toMatchObject(declined);
  expect(await errorOf("meeting")).toMatchObject({ message: `${MEETING}\n`, stack: [FRAME] });
  await expectNoDamage(queue, { connection });
}

/** Neither `jobId` finds the result of its earlier job. Kept outcomes expire a day after the sample was written. */
export async function expectLastOutcomes(
  { api }: Build,
  connection: NonNullable<Connected["connection"]>,
): Promise<void> {
  const queue = closing(new api.Queue("outcomes", { connection }));
  await expect(queue.result("failed")).rejects.toMatchObject({ code: "job_failed" });
  await expect(queue.result("removed")).rejects.toMatchObject({ code: "job_removed" });
}
