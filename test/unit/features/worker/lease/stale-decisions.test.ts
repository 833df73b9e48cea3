/** Code can block the event loop between a worker's decision and its effect. */

import { once } from "node:events";
import { expect, test } from "vitest";
import { stallingFleet } from "../stalling-fleet.ts";

test.each([1, 2])("a job does not start after a block has outlasted its deadline, with %i workers", async (count) => {
  const { time, queue, startProcess } = stallingFleet();
  const { work, block } = startProcess();
  const started: string[] = [];
  work(({ name }) => (name === "render" ? block(50_000) : void started.push(name)), { concurrency: 3 });
  await time.advance("1s");
  const [, late] = await queue().addBulk([
    { name: "render", data: {} },
    { name: "late", data: {}, opts: { deadline: "5s" } },
    ...(count === 1 ? [{ name: "in time", data: {}, opts: { deadline: 3_600_000 } }] : []),
  ]);
  await time.advance("1s");
  if (count === 2) startProcess().work(() => {});
  await time.advance("1m");
  expect(started).toEqual(count === 1 ? ["in time"] : []);
  expect(await queue().getJob(late!.id)).toMatchObject({ deathReason: "deadline" });
});

test("a sweep does not wait in the socket while a block outlasts the worker's leases", async () => {
  const { time, events, queue, startProcess } = stallingFleet();
  const { work, block, io } = startProcess();
  let blocking: Promise<void> | undefined;
  await queue().add("ship", {});
  // These fill a sweep, so that its reply leads to both the next sweep and the listener.
  await queue().addBulk(Array.from({ length: 30 }, () => ({ name: "stale", data: {}, opts: { expireIn: 2000 } })));
  work(() => io(50_000), { concurrency: 1 }).on("dead", () => {
    blocking ??= block(35_000);
  });
  await time.advance("1m");
  expect({ events, hasBlocked: blocking !== undefined }).toEqual({ events: ["completed"], hasBlocked: true });
});

test("a worker whose close is overdue after a block leaves deaths for the next worker to report", async () => {
  const { time, queue, startProcess } = stallingFleet();
  const { work, block } = startProcess();
  const reasons: string[] = [];
  await queue().add("render", {});
  const options = { concurrency: 1, heartbeatInterval: 60_000, lease: 600_000 };
  const worker = work((_job, { signal }) => once(signal, "abort").then(() => block(5000)), options);
  worker.on("dead", (_job, { reason }) => void reasons.push(reason));
  await time.advance(100);
  await queue().add("stale", {}, { expireIn: 1000 });
  await Promise.all([worker.close({ timeout: 500 }), time.advance("6s")]);
  startProcess()
    .work(() => {})
    .on("dead", (_job, { reason }) => void reasons.push(reason));
  await time.advance("5s");
  expect(reasons).toEqual(["expired"]);
});
