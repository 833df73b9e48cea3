/** An action on a lane or a definition's tag reaches the jobs that were added without them. */

import { describe, expect, it } from "vitest";
import { Archiver, defineQueue, type JobFilter, type JobOptions, typed } from "../../../../src/index.ts";
import { openWorld, warningsOf } from "../../../support/worlds/test-world.ts";

const FILTERS: JobFilter[] = [{ lane: "acme" }, { tag: "t:acme" }, { lane: "acme", tag: "t:acme" }];

function setup(extra = {}) {
  const data = typed<{ tenant: string }>();
  const mail = defineQueue("mail", {
    jobs: { send: { data }, limited: { data } },
    lane: ({ tenant }) => tenant,
    tags: ({ tenant }) => [`t:${tenant}`],
    ...extra,
  });
  const world = openWorld({ checkedQueue: "mail" });
  const [queue, byName] = [world.queue(mail), world.queue("mail")];
  const ran: string[] = [];
  const add = (tenant: string, opts: JobOptions = {}, name = "send") => byName.add(name, { tenant }, opts);
  const start = () => world.worker(mail, (job) => void ran.push(job.data.tenant));
  /** Adds three jobs for each tenant: a ready one, a delayed one, and one in the lane of its name. */
  const fill = async () => {
    for (const tenant of ["acme", "other"]) {
      await add(tenant);
      await add(tenant, { delay: "1h" });
      await add(tenant, { lane: "@limited" }, "limited");
    }
  };
  return { world, mail, queue, byName, ran, add, start, fill };
}

describe.each(FILTERS)("with %o", (filter) => {
  it.each(["cancelJobs", "removeJobs"] as const)("%s stops the tenant's jobs, and no others", async (action) => {
    const { world, queue, ran, start, fill } = setup();
    await fill();
    const act = (dryRun: boolean) => queue[action]({ ...filter, state: ["pending", "scheduled"] }, { dryRun });
    expect([await act(true), await act(false)]).toEqual([3, 3]);
    start();
    await world.advance("2h");
    expect([ran, warningsOf(world, "Could not check")]).toEqual([["other", "other", "other"], []]);
  });

  it("promoteJobs reaches a delayed job", async () => {
    const { queue, fill } = setup();
    await fill();
    expect(await queue.promoteJobs(filter)).toBe(1);
  });

  it("a queue by name acts on what it finds, and reports the rest", async () => {
    const { world, queue, byName, add, start } = setup();
    await start().waitUntilReady();
    await world.advance(10);
    await queue.add("send", { tenant: "acme" }, { delay: "1h" });
    expect([await byName.cancelJobs(filter), warningsOf(world, "Could not check")]).toEqual([1, []]);
    await add("acme", { delay: "1h" });
    expect(await byName.cancelJobs(filter)).toBe(0);
    expect(warningsOf(world, "Could not check whether the data of 1 other job")).toHaveLength(1);
  });

  it.each(["snapshot", "row"])("a search finds a past job's %s", async (place) => {
    const { world, mail, queue, byName, add } = setup({ history: { age: "forever" } });
    await using archiver = new Archiver(mail, { connection: world.connection });
    await archiver.waitUntilReady();
    await archiver.close();
    const { id } = await add("acme");
    await add("other");
    world.worker("mail", () => {});
    await world.drain();
    if (place === "row") {
      await using next = new Archiver(mail, { connection: world.connection });
      await next.flush();
    }
    const { jobs } = await (place === "row" ? byName : queue).searchJobs(filter);
    expect(jobs.map((job) => job.id)).toEqual([id]);
  });
});

it("a search, clean and a lane's drain reach the pending jobs on their way to the lane", async () => {
  const { queue, fill } = setup();
  await fill();
  await queue.add("send", { tenant: "acme" });
  const found: unknown[] = [];
  for (let cursor: string | undefined, isFirst = true; isFirst || cursor !== undefined; isFirst = false) {
    const page = await queue.searchJobs({ lane: "acme", state: "pending" }, { limit: 1, cursor });
    found.push(...page.jobs.map(({ lane }) => lane));
    cursor = page.cursor;
  }
  expect(found).toEqual([undefined, "@limited", "acme"]);
  expect([await queue.lane("acme").drain(), await queue.clean({ state: "pending", lane: "other" })]).toEqual([3, 2]);
});

it("a job keeps the lane that its producer chose, and one with a lane is found by its implied tag", async () => {
  const { queue, add } = setup();
  await add("acme", { lane: "chosen", delay: "1h" });
  expect([await queue.cancelJobs({ lane: "acme" }), await queue.cancelJobs({ tag: "t:acme" })]).toEqual([0, 1]);
});

it("a job that was added with tags has only those", async () => {
  const { queue, add } = setup();
  await add("acme", { tags: ["own"], delay: "1h" });
  expect([await queue.promoteJobs({ tag: "t:acme" }), await queue.promoteJobs({ tag: "own" })]).toEqual([0, 1]);
});

it("the rules get the output of the schema", async () => {
  const validate = (value: unknown) => ({ value: { tenant: (value as { tenant: string }).tenant.toLowerCase() } });
  const { queue, add } = setup({ jobs: { send: { data: { "~standard": { version: 1, vendor: "test", validate } } } } });
  await add("ACME");
  expect(await queue.cancelJobs({ lane: "acme" })).toBe(1);
});

it("reports a job whose data cannot be decoded", async () => {
  const { world, queue, add } = setup();
  const { id } = await add("acme");
  await world.connection.command(["HSET", `emq:{mail}:job:${id}`, "payload", "{"]);
  expect([await queue.cancelJobs({ lane: "acme" }), warningsOf(world, "Could not check").length]).toEqual([0, 1]);
});

describe("in a long queue", () => {
  const backlog = Array.from({ length: 1001 }, () => ({ name: "send" as const, data: { tenant: "other" } }));

  it("a queue by name does not walk it, and says so", async () => {
    const { world, queue, byName, start } = setup();
    await queue.pause();
    await queue.addBulk(backlog);
    await start().waitUntilReady();
    await world.advance(10);
    await byName.cancelJobs({ tag: "t:acme" });
    expect(warningsOf(world, "the data of any other job")).toHaveLength(1);
  });
});
