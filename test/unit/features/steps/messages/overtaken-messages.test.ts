/** When a later job of a `jobId` counts as having overtaken a dead one (docs/guide/managing-queues.md). */

import { expect, it } from "vitest";
import { type Code, child, loggedShop } from "../logged-shop.ts";

/** Runs the steps of a script, such as `wait run`, and dies. */
const scripted =
  (script: string): Code =>
  async (step) => {
    for (const [at, kind] of script.split(" ").entries()) {
      const name = `${kind}-${at}`;
      if (kind === "wait") await step.wait(name, { for: "go" });
      else if (kind === "run") await step.run(name, () => {});
      else if (kind === "call") await step.call(name, child("pack"));
      else if (kind === "sleep") await step.sleep(name, 1);
      else await step.run(name, () => Promise.reject(new Error("down")));
    }
    throw new Error("down");
  };

/** One dead job of the key `zoë` for each script. */
async function deadJobs(...scripts: string[]) {
  const site = loggedShop(Object.fromEntries(scripts.map((script) => [script, scripted(script)])));
  const ids: string[] = [];
  for (const name of scripts) {
    for (const data of name.match(/wait/g) ?? [])
      await site.settled(site.queue.send("zoë", "go", data, { add: { name } }));
    ids.push((await site.queue.getJob("zoë"))!.id);
  }
  await site.queue.pause();
  return { ...site, ids };
}

it.each([
  [["wait run", "wait run run"], [0]],
  [["wait", "wait call"], [0]],
  [["wait", "wait sleep"], []],
  [["wait", "wait fail"], []],
  [["wait", "run wait"], []],
  [["wait", "wait wait"], []],
  [["wait run run", "wait run wait wait"], [0]],
  [["wait run wait", "wait run"], [0]],
  [
    ["wait", "wait", "wait run"],
    [0, 1],
  ],
  [["wait run", "wait", "wait run"], [1]],
])("of the jobs %j, a bulk retry skips %j", async (scripts, expected) => {
  const { queue, ids, warned } = await deadJobs(...scripts);
  const skipped: number[] = [];
  await queue.retryJobs({}, { onSkip: ({ id }) => skipped.push(ids.indexOf(id)) });
  expect([skipped, warned("out of order")]).toEqual([expected, []]);
});

it("counts the skipped jobs in a warning if there is no onSkip", async () => {
  const { queue, warned } = await deadJobs("wait", "wait", "wait run");
  expect([await queue.retryJobs({}), warned("skips 2 dead job(s)").length]).toEqual([1, 1]);
});

it.each([
  [1, 1],
  [2, 0],
])("skips the jobs before a removed one (%i)", async (removed, count) => {
  const { queue, ids } = await deadJobs("wait", "wait", "wait");
  await queue.remove(ids[removed]!);
  expect(await queue.retryJobs({})).toBe(count);
});

it("skips a job whose successor has restarted", async () => {
  const { queue, code, settled } = await deadJobs("wait run");
  let runs = 0;
  code["flow"] = (step) =>
    runs++ === 0 ? step.wait("go").then(() => step.restart()) : Promise.reject(new Error("down"));
  await queue.send("zoë", "go", 1, { add: { name: "flow" } });
  await settled(queue.resume());
  expect(await queue.retryJobs({})).toBe(1);
});

it("a single retry warns only of the job that must wait", async () => {
  const { queue, ids, warned } = await deadJobs("wait", "wait");
  await queue.retry(ids[0]!);
  expect(warned("Retried job")).toEqual([]);
  await queue.retry(ids[1]!);
  expect(warned("waits for the unfinished")).toMatchObject([{ id: ids[1], jobId: "zoë", queue: "q" }]);
});

it("retries a job that has no message, although its successor has completed", async () => {
  const { queue, settled } = loggedShop({
    flow: (step) => step.wait("first", { for: "go" }).then(() => step.wait("go")),
  });
  for (const name of ["ship", "flow"]) await settled(queue.send("ada", "go", 1, { add: { name } }));
  expect([await queue.getState("ada"), await queue.retryJobs({})]).toEqual(["completed", 1]);
});

it("skips a job whose successor has completed a newer message", async () => {
  const { queue, code, settled } = await deadJobs("wait run");
  code["flow"] = (step) => step.wait("go");
  await queue.send("zoë", "go", 1, { add: { name: "flow" } });
  await settled(queue.resume());
  expect([await queue.getState("zoë"), await queue.retryJobs({})]).toEqual(["completed", 0]);
});
