/** Tags: which jobs get them, what a call by tag costs, and how the index stays bounded. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { portableJob } from "../../../../src/features/flow/add/portable-job.ts";
import { JobPlanner, withLetter } from "../../../../src/features/job/job-options.ts";
import {
  copyQueues,
  defineQueue,
  FlowProducer,
  type Handler,
  Queue,
  type SearchOptions,
} from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { createHttpApi } from "../../../../src/integrations/http/index.ts";
import { Outbox } from "../../../../src/integrations/outbox/index.ts";
import { createTestWorld, type TestWorld } from "../../../../src/integrations/testing/index.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";
import { countedEngine } from "../../transition/counted-engine.ts";

const INDEX = "emq:{q}:gindex:tags";
const LATER = { delay: "1h" } as const;
const tags = ["user:7"];

function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  return { world, queue: world.queue("q") };
}

function flowsOf({ connection }: TestWorld): FlowProducer {
  const flows = new FlowProducer({ connection });
  onTestFinished(() => flows.close());
  return flows;
}

async function names(queue: Pick<Queue, "searchJobs">, tag = "user:7"): Promise<string[]> {
  return (await queue.searchJobs({ tag })).jobs.map(({ name }) => name).sort();
}

const many = (count: number, tagOf: (at: number) => string[], more = {}) =>
  Array.from({ length: count }, (_, at) => ({ name: "job", data: at, opts: { tags: tagOf(at), ...more } }));

describe("adding", () => {
  it("stores distinct tags, which match exactly", async () => {
    const { queue } = setup();
    const { id } = await queue.add("a", 1, { tags: ["user:7", "größe", "user:7"] });
    await queue.add("b", 1, { tags: ["user:71", "user:", "User:7"] });
    const plain = await queue.add("c", 1, { tags: [] });
    expect([await names(queue), await names(queue, "größe"), await names(queue, "user")]).toEqual([["a"], ["a"], []]);
    expect([(await queue.getJob(id))?.tags, (await queue.getJob(plain.id))?.tags]).toEqual([
      ["user:7", "größe"],
      undefined,
    ]);
  });

  it.each([
    ["user:7"],
    [[""]],
    [[7]],
    [[undefined]],
    [["{a}"]],
    [["a\0"]],
    [["é".repeat(129)]],
    [[..."abcdefghijk"]],
    [null],
  ])("rejects the tags %j", async (bad) => {
    await expect(setup().queue.add("a", 1, { tags: bad as never })).rejects.toMatchObject({ code: "invalid_option" });
  });

  it("gives a replaced job the new tags", async () => {
    const { queue } = setup();
    const deduplication = { id: "x", replace: true };
    await queue.add("a", 1, { ...LATER, deduplication, tags });
    await queue.add("b", 1, { ...LATER, deduplication, tags: ["user:8"] });
    expect([await names(queue), await names(queue, "user:8")]).toEqual([[], ["b"]]);
    await queue.add("c", 1, { ...LATER, deduplication });
    expect(await queue.cancelJobs({ tag: "user:8" })).toBe(0);
  });

  it("tags the jobs of flows, steps and schedulers, and keeps tags through a restart and a retry", async () => {
    const job = (name: string, opts = { tags }) => ({ queueName: "q", name, data: 1, opts });
    const handler: Handler = async ({ name, data }, { step, children }) => {
      if (name === "dies") throw new Error("no");
      if (name === "restarts" && data === 1) await step.restart(2);
      if (name === "spawns") await children.run({ a: job("spawned") });
      if (name !== "steps") return;
      await step.add("add", job("added"));
      await step.call("call", job("called"));
      await step.call("untagged", job("untagged", { tags: [] }));
    };
    const { queue, world } = stepWorld(handler);
    const flows = flowsOf(world);
    await flows.add({ ...job("parent"), children: [job("child"), job("child")] });
    await flows.add({ ...job("root"), children: [{ ...job("branch"), children: [job("leaf")] }] });
    await queue.upsertJobScheduler("tick", { every: "1m", limit: 1, immediately: true }, { opts: { tags } });
    for (const name of ["restarts", "steps", "spawns", "dies"]) await queue.add(name, 1, { tags, attempts: 1 });
    await world.drain();
    expect(await queue.retryJobs({ tag: "user:7" })).toBe(1);
    await world.drain();
    expect((await names(queue)).join(" ")).toBe(
      "added branch called child child dies leaf parent restarts root spawned spawns steps tick",
    );
  });

  it("puts a letter where the server expects it", () => {
    const plan = new JobPlanner().plan({ priority: 1, expireIn: 5, tags });
    expect(withLetter(plan, "o", "{}")).toMatchObject({ namedShape: "npoxy", values: ["1", "{}", "5", "user:7\0"] });
  });
});

describe("a definition", () => {
  const data = z.object({ user: z.coerce.number() });
  const mail = defineQueue("q", { jobs: { drip: { data } }, tags: ({ user }) => [`user:${user}`] });

  it("derives tags from the validated data, beside those of the options", async () => {
    const { world } = setup();
    const [queue, flows] = [world.queue(mail), flowsOf(world)];
    const { id } = await queue.add("drip", { user: "07" }, { tags: ["plan:free"], expireIn: "1h" });
    expect((await queue.getJob(id))?.tags).toEqual(["user:7", "plan:free"]);
    await flows.add({ ...mail.job("drip", { user: 7 }), children: [mail.job("drip", { user: 8 })] });
    await flows.add(await portableJob(mail.job("drip", { user: 7 })));
    const awaited = queue.addAndWait("drip", { user: 7 });
    world.worker(mail, mail.handlers({ drip: () => 1 }), { removeOnComplete: false });
    await world.drain();
    await awaited;
    expect([await names(queue), await names(queue, "user:8")].map(({ length }) => length)).toEqual([4, 1]);
  });

  it("also tags a job that comes over HTTP or through an outbox", async () => {
    const queue = setup().world.queue(mail);
    const api = createHttpApi({ queues: [queue], authorize: () => true });
    const request = { method: "POST", headers: { "content-type": "application/json" } };
    const body = JSON.stringify({ name: "drip", data: { user: 7 } });
    await api.fetch(new Request("http://localhost/queues/q/jobs", { ...request, body }));
    expect(await names(queue)).toEqual(["drip"]);
    const query = vi.fn();
    await new Outbox(mail).add({ query }, "drip", { user: 7 });
    expect(query.mock.calls.flat(2)).toContain(JSON.stringify(["ny", "drip", "user:7\0"]));
  });

  function warnings() {
    const warn = vi.fn<(message: string) => void>();
    return { lines: () => warn.mock.calls.map(([line]) => line), logger: { debug() {}, info() {}, warn, error() {} } };
  }

  it("warns when new data implies a tag that the job lacks", async () => {
    const { lines, logger } = warnings();
    const queue = setup().world.queue(mail, { logger });
    const { id } = await queue.add("drip", { user: 71 }, { tags: ["plan:free"] });
    await queue.updateData(id, { user: "071" });
    expect(lines()).toEqual([]);
    await queue.updateData(id, { user: 7 });
    expect(lines()).toEqual([expect.stringContaining(`job ${id} lacks the tag "user:7"`)]);
  });

  it("lets a worker warn of a job from before it had tags, for one read in ten seconds", async () => {
    const { lines, logger } = warnings();
    const { world, queue: earlier } = setup();
    const commands = vi.spyOn(world.connection, "command");
    await world.queue(mail).addBulk([1, 2, 3].map((user) => ({ name: "drip", data: { user } })));
    const { id } = await earlier.add("drip", { user: 7 }, { delay: "11s" });
    world.worker(mail, mail.handlers({ drip: () => {} }), { logger });
    await world.clock.advance("12s");
    expect(lines()).toEqual([expect.stringContaining(`job ${id} lacks the tag "user:7"`)]);
    expect(commands.mock.calls.filter(([words]) => words.at(-1) === "tags")).toHaveLength(2);
  });

  it("is not needed, and a function that fails stores nothing", async () => {
    const queue = setup().world.queue("q", { tagsOf: (given: { tags: string[] }) => given.tags });
    await queue.add("a", { tags });
    for (const bad of [null, { tags: "user:7" }, { tags: [..."abcdefghij"] }])
      await expect(queue.add("b", bad, { tags })).rejects.toMatchObject({ code: "invalid_option" });
    expect(await names(queue)).toEqual(["a"]);
  });
});

describe("a call by tag", () => {
  it.each(["first", "last"] as const)("pages from the %s job, across states and stale entries", async (from) => {
    const { queue } = setup();
    const added = await queue.addBulk([
      ...many(5, () => tags),
      ...many(5, () => tags, LATER),
      ...many(3, () => ["user:70"]),
    ]);
    await queue.remove(added[3]!.id);
    const found: string[] = [];
    const options: SearchOptions = { from, limit: 2, budget: 3 };
    let cursor: string | undefined;
    do {
      const page = await queue.searchJobs({ tag: "user:7" }, { ...options, cursor });
      found.push(...page.jobs.map(({ id }) => id));
      cursor = page.cursor;
    } while (cursor !== undefined);
    const expected = added
      .slice(0, 10)
      .toSpliced(3, 1)
      .map(({ id }) => id);
    expect(found).toEqual(from === "first" ? expected : expected.toReversed());
  });

  it("reaches more jobs than one page has, and refuses a missing tag", { tags: "slow" }, async () => {
    const { queue } = setup();
    await queue.addBulk(many(1001, () => tags));
    await expect(queue.cancelJobs({ tag: undefined })).rejects.toMatchObject({ code: "invalid_option" });
    await expect(queue.removeJobs({ state: "pending", tag: undefined })).rejects.toMatchObject({
      code: "invalid_option",
    });
    expect(await queue.cancelJobs({ tag: "user:7" }, { dryRun: true })).toBe(1001);
  });

  it.each(["promoteJobs", "retryJobs"] as const)("%s refuses a missing tag", async (action) => {
    const { queue } = setup();
    const { id } = await queue.add("drip", 1, { ...LATER, tags });
    await expect(queue[action]({ tag: undefined })).rejects.toMatchObject({ code: "invalid_option" });
    expect(await queue.getState(id)).toBe("scheduled");
  });

  it("finds the jobs of all queues in the dashboard", async () => {
    const { world, queue } = setup();
    await queue.addBulk([...many(1, () => tags), ...many(1, () => ["user:71"])]);
    await world.queue("other").add("drip", 1, { ...LATER, tags });
    const dashboard = createDashboard({ connection: world.connection, authorize: () => true });
    onTestFinished(() => dashboard.close());
    const response = await dashboard.fetch(new Request('http://localhost/_api/allJobs?input={"tag":"user:7"}'));
    expect(await response.json()).toMatchObject({
      rows: [
        { queue: "q", tags },
        { queue: "other", tags },
      ],
    });
  });

  async function costOf(others: number): Promise<number[]> {
    const { engine, take } = countedEngine();
    const queue = new Queue("q", { connection: engine });
    onTestFinished(() => queue.close());
    await queue.addBulk([...many(others, (at) => [`other:${at}`]), ...many(3, () => tags)]);
    const commands = vi.spyOn(engine, "command");
    const calls = [
      async () => (await queue.searchJobs({ tag: "user:7" })).jobs.length,
      async () => (await queue.sendToJobs({ tag: "user:7" }, "paid", 1, { key: "k" })).sent,
      () => queue.cancelJobs({ tag: "user:7" }),
    ];
    const costs: number[] = [];
    for (const call of calls) {
      take();
      commands.mockClear();
      expect(await call()).toBe(3);
      costs.push(take().length + commands.mock.calls.length);
    }
    return costs;
  }

  it("runs as many commands beside 2,000 other jobs as beside 10", async () => {
    const costs = await costOf(10);
    expect(await costOf(2000)).toEqual(costs);
    // One of them asks whether the queue has history, because a store in memory always has a database.
    expect(costs[0]).toBe(5);
  });
});

describe("the index", () => {
  it("empties when a worker deletes its jobs, and shrinks when an operator does", { tags: "slow" }, async () => {
    const { world, queue } = setup();
    const size = async () => Number(await world.connection.command(["ZCARD", INDEX]));
    await queue.addBulk(many(100, () => ["live"], { delay: "30d" }));
    world.worker("q", () => {}, { concurrency: 100 });
    await world.clock.advance("1m");
    await queue.addBulk(many(1000, (at) => [`a${at % 3}`, `z${at}`]));
    await world.clock.advance("10s");
    expect(await size()).toBeLessThan(140);
    await queue.addBulk(many(400, () => tags, LATER));
    await queue.cancelJobs({ tag: "user:7" });
    await world.clock.advance("11m");
    expect(await size()).toBeLessThan(140);
    expect(await queue.cancelJobs({ tag: "live" })).toBe(100);
  });

  it("goes along with an export", async () => {
    const [from, to] = [setup(), setup()];
    await from.queue.add("drip", 1, { tags });
    await copyQueues(from.world.connection, to.world.connection, { queues: ["q"] });
    expect(await names(to.queue)).toEqual(["drip"]);
  });

  it("costs an idle sweep no command", async () => {
    const { engine, take, rows } = countedEngine();
    const keys = ["active", "pending", "dead", ""].map((type) => `emq:{q}:${type}`);
    const sweep = async (...more: string[]) => {
      await engine.act("SWEEP", keys, ["3", "25", "1", "0", "0", "0", "upkeep", "deadlines", "deaths", ...more]);
      return take().length;
    };
    const before = await sweep();
    await engine.command(["ZADD", INDEX, "0", `a\0${rows(1)[0]!.id}`]);
    expect(await sweep("tags")).toBe(before);
  });
});
