/** A worker of 0.13.0 runs its own scripts, which record nothing. It must harm nothing else, and must be reported. */

import { beforeAll, expect, it } from "vitest";
import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { BUILD_MS_MAX, type Build, currentBuild, releasedBuild } from "../upgrade/release.ts";
import { closing, startValkey } from "../upgrade/resources.ts";
import { openSqlite } from "./databases.ts";
import { Ledger } from "./ledger.ts";
import { untilIdle } from "./run.ts";

const { api } = currentBuild();
let old: Build;
beforeAll(async () => {
  old = await releasedBuild("0.13.0");
}, BUILD_MS_MAX);

const mail = api.defineQueue("mail", { jobs: { send: {} }, history: { age: "400d" } });

async function setup() {
  const { url: connection } = await startValkey();
  const database = openSqlite();
  const options = { connection, history: database.history, logger: SILENT };
  const queue = closing(new api.Queue(mail, options)) as Api.Queue;
  const archive = async () => {
    const archiver = new api.Archiver(mail, options);
    await archiver.flush().finally(() => archiver.close());
  };
  await archive();
  const startNew = (handler: Api.Handler, more = {}) =>
    closing(new api.Worker(mail as never, handler, { ...options, ...more }));
  const startOld = (handler: Api.Handler, more = {}) =>
    closing(new old.api.Worker("mail", handler, { connection, logger: SILENT, ...more }));
  const problems = async () => (await queue.getProblems()).filter(({ code }) => code.startsWith("history_"));
  return { database, queue, archive, startNew, startOld, problems };
}

it("each job runs once, the new worker's have their rows, and the old worker is reported", async () => {
  const { database, queue, archive, startNew, startOld, problems } = await setup();
  const ledger = new Ledger(database);
  const runs: { id: string; by: string }[] = [];
  const both = Promise.withResolvers<void>();
  const handlerOf =
    (by: string): Api.Handler =>
    async ({ id, data, lane }) => {
      const { label, fails } = data as { label: string; fails: boolean };
      runs.push({ id, by });
      if (new Set(runs.map((run) => run.by)).size === 2) both.resolve();
      await both.promise;
      const ending = fails ? { ending: "dead", error: `${label} has failed` } : { ending: "completed", result: by };
      if (by === "new") ledger.add({ queue: "mail", id, name: "send", lane, data: data as never, ...ending });
      if (fails) throw new Error(`${label} has failed`);
      return by;
    };
  const jobs = Array.from({ length: 400 }, (_, at) => ({
    name: "send",
    data: { label: `job-${at}`, fails: at % 5 === 0 },
    opts: { attempts: 1, removeOnComplete: at % 3 === 0, ...(at % 2 === 0 && { lane: `tenant-${at % 3}` }) },
  }));
  const ids = (await queue.addBulk(jobs)).map(({ id }) => id);
  // The old worker runs beside snapshots that wait.
  startNew(handlerOf("new"), { concurrency: 5, history: false });
  const worker = startOld(handlerOf("old"), { concurrency: 5 });
  await untilIdle(queue);
  expect(runs.map(({ id }) => id).toSorted()).toEqual(ids.toSorted());
  await expect.poll(async () => JSON.stringify(await problems())).toContain("0.13.0");
  await archive();
  await ledger.expectEqualsRows();
  expect(await queue.getJobCounts("dead")).toEqual({ dead: 80 });
  expect((await queue.doctor()).findings).toEqual([]);
  await worker.close();
  expect((await problems()).map(({ code }) => code)).toEqual(["history_gap"]);
});

it("a job that the old worker has completed is not retried from its earlier death", async () => {
  const { queue, archive, startNew, startOld, problems } = await setup();
  let payouts = 0;
  const worker = startOld(() => void payouts++);
  await worker.waitUntilReady();
  await worker.pause();
  await expect.poll(async () => (await problems()).map(({ code }) => code)).toEqual(["history_old_worker"]);
  const failing = startNew(() => Promise.reject(new api.UnrecoverableError("Declined"))).on("failed", () => {});
  await expect.poll(async () => (await queue.getHistoryHealth())?.gap).toBeDefined();
  // The job dies after the archiver has noted the gap, and that archiver is gone before the old worker.
  const { id } = await queue.add("send", {}, { delay: 10 });
  await expect.poll(() => queue.getState(id)).toBe("dead");
  await failing.close();
  worker.resume();
  expect(await queue.retry(id)).toBe("ok");
  await untilIdle(queue);
  const expectRefused = () => expect(queue.retry(id)).rejects.toMatchObject({ details: { reason: "history_gap" } });
  await expectRefused();
  await worker.close();
  await expectRefused();

  // The next archiver ends the gap, so that later deaths can be retried again.
  const before = (await queue.getHistoryHealth())?.gap?.at;
  startNew(() => Promise.reject(new api.UnrecoverableError("Declined"))).on("failed", () => {});
  await expect.poll(async () => (await queue.getHistoryHealth())?.gap?.at).not.toBe(before);
  const later = await queue.add("send", {}, { delay: 10, removeOnFail: true });
  await expect.poll(() => queue.getState(later.id)).toBe("dead");
  await archive();
  expect(await queue.retry(later.id)).toBe("ok");
  await expectRefused();
  expect(payouts).toBe(1);
});
