/** A folder whose owner has replaced damaged values with the marker, and written a key in slices. New in 0.11.0. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Handler } from "../../../../src/index.ts";
import { type Build, RELEASES, type Release } from "../release.ts";
import { closing, PATIENCE, tempFolder } from "../resources.ts";
import { statesOf, untilIdle } from "../sample-workflows.ts";
import { forceSnapshot } from "../stores.ts";
import { copyDataFiles, dataFilesIn } from "./record.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** Each job is named after the value that it loses. */
const DAMAGED = ["payload", "step", "message"];
const JOB_IDS = [...DAMAGED, "intact"];

/** A snapshot writes a key in slices if it has more than 32 KiB on disk, as the steps of the intact job do. */
const INTACT_STEPS = 12;

const valueOf = (name: string) => "".padEnd(4000, `<${name}>`);

/** The results of a job's steps. */
function pagesOf(jobId: string): string[] {
  return Array.from({ length: jobId === "intact" ? INTACT_STEPS : 1 }, (_, at) => valueOf(`${jobId} page ${at}`));
}

/** Starts a worker, and returns the steps that it runs. */
function startWorker({ api }: Build, connection: string) {
  const ran: string[] = [];
  const scan: Handler = async ({ jobId = "", data }, { step }) => {
    const seen = [data];
    for (const [at, page] of pagesOf(jobId).entries()) {
      const read = () => {
        ran.push(`${jobId} ${at}`);
        return page;
      };
      seen.push(await step.run(`page ${at}`, read));
    }
    await step.wait("finish");
    return [...seen, (await step.wait("note"))?.data];
  };
  return { worker: closing(new api.Worker("scans", { scan }, { connection, logger })).on("failed", () => {}), ran };
}

/** Returns a temporary folder that the build has closed. Copies its snapshot and journal to `target`. */
export async function recordDamagedValues(build: Build, target: string): Promise<string> {
  const folder = tempFolder();
  const connection = `file:${folder}`;
  const queue = closing(new build.api.Queue("scans", { connection, logger }));
  for (const jobId of JOB_IDS) {
    await queue.add("scan", valueOf(`${jobId} data`), {
      jobId,
      removeOnComplete: false,
      removeOnFail: false,
      attempts: 1,
    });
    await queue.send(jobId, "note", valueOf(`${jobId} note`));
  }
  const { worker, ran } = startWorker(build, connection);
  await untilIdle(queue, ran, DAMAGED.length + INTACT_STEPS);
  await Promise.all([worker.close(), queue.close()]);
  // The first snapshot leaves one copy of each value, and the second finds the damage.
  await forceSnapshot(build, folder);
  // A folder that is damaged before it opens is refused.
  const owner = closing(new build.api.Queue("scans", { connection, logger }));
  await owner.waitUntilReady();
  for (const name of ["payload data", "step page 0", "message note"]) flipBitOf(folder, valueOf(name));
  await forceSnapshot(build, folder);
  await owner.close();
  const stored = dataFilesIn(folder).map((name) => readFileSync(join(folder, name), "latin1"));
  expect(stored.join().match(/echomq\.damaged/g)).toHaveLength(DAMAGED.length);
  copyDataFiles(folder, target);
  return folder;
}

/** Checks that no handler gets the marker, that no step runs again, and that the intact job has all of its values. */
export async function expectOnlyDamagedJobsFail(build: Build, connection: string, release: Release): Promise<void> {
  const queue = closing(new build.api.Queue("scans", { connection, logger }));
  const { worker, ran } = startWorker(build, connection);
  for (const jobId of JOB_IDS) expect(await queue.send(jobId, "finish", null)).toBe("sent");
  // A workflow that has started with the default `ifExhausted` of 0.13.0 or later waits for its data to be replaced.
  const isBlocking = RELEASES.indexOf(release) >= RELEASES.indexOf("0.13.0");
  await expect
    .poll(async () => ({ ...(await statesOf(queue, JOB_IDS)), blocked: await queue.getBlockedCount() }), PATIENCE)
    .toEqual({
      payload: isBlocking ? "scheduled" : "dead",
      step: "dead",
      message: "dead",
      intact: "completed",
      blocked: isBlocking ? 1 : 0,
    });
  await worker.close();
  expect(ran).toEqual([]);
  for (const jobId of DAMAGED) {
    const read = isBlocking && jobId === "payload" ? queue.getJob(jobId) : queue.result(jobId);
    await expect(read).rejects.toThrow("damaged on the folder's disk");
  }
  expect(await queue.result("intact")).toEqual([valueOf("intact data"), ...pagesOf("intact"), valueOf("intact note")]);
}

/** Damages a value in the folder, and returns the name of the file that has it. */
function flipBitOf(folder: string, value: string): string {
  const name = dataFilesIn(folder).find((each) => readFileSync(join(folder, each)).includes(value))!;
  const bytes = readFileSync(join(folder, name));
  bytes[bytes.indexOf(value) + 100]! ^= 1;
  writeFileSync(join(folder, name), bytes, { flag: "r+" });
  return name;
}
