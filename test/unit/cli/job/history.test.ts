/** A `jobId` that no job holds: reports find its newest run in the history, and everything else finds nothing. */

import { expect, it } from "vitest";
import { type Handler, Worker } from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { closing } from "../../../servers/integration/connection/everyday-use.ts";
import { setupStore } from "../store.ts";

const ORDER = "order-123";

async function setup(laterRuns = 0) {
  const store = setupStore();
  const handler: Handler = async (job, { step }) => {
    await step.run("ship", () => job.log(`shipped ${job.id}`));
    return job.id;
  };
  const worker = new Worker("mail", handler, { connection: store.engine, workflowHistory: { count: 1000 } });
  const complete = async (jobId: string) => {
    const completed = new Promise((resolve) => worker.once("completed", resolve));
    const { id } = await store.queue.add("order", {}, { jobId });
    await completed;
    return id;
  };
  await complete(ORDER);
  const newest = await complete(ORDER);
  for (let at = 0; at < laterRuns; at++) await complete(`other-${at}`);
  await worker.close();
  return { store, queue: store.queue, newest };
}

it("a search, an explanation and the dashboard find the newest run, until a job holds the jobId again", {
  tags: "slow",
}, async () => {
  const { store, queue, newest } = await setup(101);
  expect((await queue.searchJobs({ id: ORDER })).jobs).toMatchObject([{ id: newest }]);
  expect((await queue.searchJobs({ id: "order-124" })).jobs).toEqual([]);
  expect(await queue.explain(ORDER)).toMatchObject({ id: newest, state: "completed" });
  const dashboard = closing(createDashboard({ connection: store.engine, authorize: () => true }));
  const response = await dashboard.fetch(new Request(`http://localhost/_api/findJob?input={"id":"${ORDER}"}`));
  expect(await response.json()).toMatchObject([{ id: newest }]);
  const { id } = await queue.add("order", {}, { jobId: ORDER });
  expect((await queue.searchJobs({ id: ORDER })).jobs).toMatchObject([{ id, state: "pending" }]);
});

it.each(["job", "steps", "logs", "result", "flow", "explain"])("echomq %s shows it", async (command) => {
  const { store, newest } = await setup();
  expect(await store.run([command, "mail", ORDER])).toMatchObject({ code: 0, out: expect.stringContaining(newest) });
});

it("getJob, getState and writes see a free jobId", async () => {
  const { store, queue, newest } = await setup();
  expect([await queue.getJob(ORDER), await queue.getState(ORDER)]).toEqual([undefined, "absent"]);
  expect([await queue.remove(ORDER), await queue.retry(ORDER)]).toEqual(["gone", "gone"]);
  expect(await queue.removeJobs({ id: ORDER, state: "completed" })).toBe(0);
  await store.run(["remove", "mail", ORDER]);
  expect(await queue.getState(newest)).toBe("completed");
});

it("retry --completed names the ID of the newest run, and only that ID runs it again", async () => {
  const { store, queue, newest } = await setup();
  const retry = (id: string, ...flags: string[]) => store.run(["retry", "mail", id, "--completed", ...flags]);
  for (const flags of [[], ["--from-step", "ship"], ["--from-step", "ship", "--dry-run"]]) {
    const { code, out, err } = await retry(ORDER, ...flags);
    expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining(newest) });
    expect(out + err).not.toContain("has not completed");
  }
  expect(await retry("order-124")).toMatchObject({ code: 1, err: "" });
  expect(await queue.getState(newest)).toBe("completed");
  expect((await retry(newest)).code).toBe(0);
  expect(await queue.getState(newest)).toBe("pending");
});
