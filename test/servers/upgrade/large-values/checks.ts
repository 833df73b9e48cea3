/** What a later build must be able to do with a folder that `writer.mjs` wrote. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Handler, Queue } from "../../../../src/index.ts";
import type { Build } from "../release.ts";
import { closing, PATIENCE } from "../resources.ts";
import { statesOf } from "../sample-workflows.ts";
import { type Ending, HALVES, type Half, largeValue, valuesOf } from "./values.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

const both = (kind: Parameters<typeof largeValue>[1]) => HALVES.map((half) => largeValue(half, kind));

/** Names the values of which the folder's snapshot, or its journal, has all bytes. */
export function valuesIn(folder: string, file: Half): string[] {
  const names = readdirSync(folder).filter((name) => name.startsWith(`${file}-`));
  const bytes = Buffer.concat(names.map((name) => readFileSync(join(folder, name))));
  return HALVES.flatMap((half) =>
    Object.entries(valuesOf(half)).flatMap(([kind, value]) => (bytes.includes(value) ? [`${half} ${kind}`] : [])),
  );
}

/** Names the values of one half, as {@link valuesIn} does. */
export function valuesFrom(half: Half): string[] {
  return Object.keys(valuesOf(half)).map((kind) => `${half} ${kind}`);
}

/** Reads every value that can be read without a worker, and closes its clients. */
export async function expectValuesReadable(build: Build, connection: string, ending: Ending): Promise<void> {
  const reports = await expectKeptValues(build, connection);
  expect(await statesOf(reports, ["report", "interrupted"])).toEqual({
    report: "scheduled",
    interrupted: ending === "killed" ? "active" : "pending",
  });
  // Whether the killed worker's lease is overdue depends on the folder's age.
  const findings = (await reports.doctor()).findings;
  expect(findings.filter(({ code }) => ending === "closed" || code !== "lease-overdue")).toEqual([]);
  await reports.close();
}

/** Checks the values that stay the same when the jobs run, and returns the open queue `reports`. */
async function expectKeptValues({ api }: Build, connection: string): Promise<Queue> {
  const reports = closing(new api.Queue("reports", { connection, logger }));
  const uploads = closing(new api.Queue("uploads", { connection, logger }));
  const stream = closing(new api.EventStream("reports", "audit", { connection }));
  for (const half of HALVES) {
    expect((await uploads.getJob(half))?.data).toBe(largeValue(half, "payload"));
    expect(await reports.result(`kept ${half}`)).toBe(largeValue(half, "completed"));
    expect(await reports.getState(`result ${half}`)).toBe("absent");
    expect(await reports.result(`result ${half}`)).toBe(largeValue(half, "keptResult"));
    expect((await reports.getJob(`dead ${half}`))?.history.at(-1)?.error?.message).toBe(largeValue(half, "error"));
    expect(await reports.getLogs(`dead ${half}`)).toEqual([largeValue(half, "deadLog")]);
  }
  const jobs = await Promise.all(["report", "interrupted"].map((jobId) => reports.getJob(jobId)));
  expect(jobs.map((job) => job?.data)).toEqual(both("workflowPayload"));
  const steps = HALVES.flatMap((half) => [largeValue(half, "takenMessage"), largeValue(half, "step")]);
  expect((await stepResults(reports, "report")).slice(0, 4)).toEqual(steps);
  expect((await stepResults(reports, "interrupted"))[0]).toBe(largeValue("journal", "interruptedStep"));
  expect(await reports.getLogs("report")).toEqual(both("log"));
  expect(await firstChunks(reports, 2)).toEqual(both("output"));
  expect((await stream.read()).map(({ fields }) => fields["text"])).toEqual(both("stream"));
  await Promise.all([uploads.close(), stream.close()]);
  return reports;
}

async function stepResults(queue: Queue, jobId: string): Promise<unknown[]> {
  const steps = await queue.getSteps(jobId);
  return steps === "gone" ? [] : steps.map(({ result }) => result);
}

async function firstChunks(queue: Queue, count: number): Promise<unknown[]> {
  const chunks: unknown[] = [];
  for await (const event of queue.watch("report", { signal: AbortSignal.timeout(PATIENCE.timeout) }))
    if (event.type === "output" && chunks.push(event.data) === count) break;
  return chunks;
}

/** Runs every unfinished job, and closes its clients. Each returns the values that its handler was given. */
export async function expectJobsFinish(build: Build, connection: string): Promise<void> {
  const ran: string[] = [];
  const note = (name: string) => () => void ran.push(name);
  const report: Handler = async ({ data }, { step }) => {
    const seen = [data];
    for (const half of HALVES)
      seen.push((await step.wait(`start ${half}`))?.data, await step.run(`draft ${half}`, note(`draft ${half}`)));
    await step.wait("finish");
    for (const half of HALVES) seen.push((await step.wait(`note ${half}`))?.data);
    return seen;
  };
  const interrupted: Handler = async ({ data }, { step }) => {
    const rendered: unknown = await step.run("render", note("render"));
    await step.run("upload", note("upload"));
    return [data, rendered];
  };
  const waiting: Handler = ({ jobId, data }) => {
    ran.push(`waiting ${jobId}`);
    return data;
  };
  const { Queue, Worker } = build.api;
  const reports = closing(new Queue("reports", { connection, logger }));
  const uploads = closing(new Queue("uploads", { connection, logger }));
  expect(await reports.send("report", "finish", null)).toBe("sent");
  // A worker finds a stalled job within two heartbeats.
  const options = { connection, logger, heartbeatInterval: 100 };
  const handlers = { report, interrupted };
  const workers = [new Worker("reports", handlers, options), new Worker("uploads", waiting, options)];
  for (const worker of workers) closing(worker);
  const states = () => Promise.all([statesOf(reports, ["report", "interrupted"]), statesOf(uploads, HALVES)]);
  await expect.poll(states, PATIENCE).toEqual([
    { report: "completed", interrupted: "completed" },
    { snapshot: "completed", journal: "completed" },
  ]);
  await Promise.all([...workers, reports, uploads].map((client) => client.close()));
  expect(ran.toSorted()).toEqual(["upload", "waiting journal", "waiting snapshot"]);
  await expectFinished(build, connection);
}

/** Checks the results that {@link expectJobsFinish} leaves, and that the earlier values are still there. */
export async function expectFinished(build: Build, connection: string): Promise<void> {
  const reports = await expectKeptValues(build, connection);
  const uploads = closing(new build.api.Queue("uploads", { connection, logger }));
  expect(await Promise.all(HALVES.map((half) => uploads.result(half)))).toEqual(both("payload"));
  expect(await reports.result("report")).toEqual([
    largeValue("snapshot", "workflowPayload"),
    ...HALVES.flatMap((half) => [largeValue(half, "takenMessage"), largeValue(half, "step")]),
    ...both("unreadMessage"),
  ]);
  expect(await reports.result("interrupted")).toEqual([
    largeValue("journal", "workflowPayload"),
    largeValue("journal", "interruptedStep"),
  ]);
  for (const queue of [reports, uploads]) expect((await queue.doctor()).findings).toEqual([]);
  await Promise.all([reports.close(), uploads.close()]);
}
