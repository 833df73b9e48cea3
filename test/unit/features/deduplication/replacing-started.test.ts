/** New data for a job that has started gets a new ID, and does not end a wait that a provider has asked for. */

import { describe, expect, it } from "vitest";
import {
  FlowProducer,
  type Handler,
  type JobOptions,
  QueueEvents,
  RateLimitError,
  snooze,
} from "../../../../src/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const REPLACE = { deduplication: { id: "contact-7", replace: true } };
const DEBOUNCE = { debounce: { id: "contact-7", wait: "1s" } };

const refusal = () => new Response(null, { status: 429, headers: { "retry-after": "600" } });

/** The handler throws what `first` returns for version 1, and completes the others. */
function setup(first: (...args: Parameters<Handler>) => unknown = () => new Error("HTTP 503")) {
  const world = openWorld({ checkedQueue: "crm" });
  const queue = world.queue("crm");
  const startedAt = world.clock.now();
  const runs: { id: string; version: unknown; seconds: number }[] = [];
  world.worker("crm", async (job, context) => {
    runs.push({ id: job.id, version: job.data, seconds: Math.floor((world.clock.now() - startedAt) / 1000) });
    if (job.data === 1) throw await first(job, context);
    return job.data;
  });
  const add = async (version: number, options: JobOptions = REPLACE) => {
    const job = await queue.add("push", version, { backoff: { type: "fixed", delay: "1h" }, ...options });
    await world.clock.advance("10s");
    return job;
  };
  return { world, queue, runs, add };
}

describe("the ID", () => {
  it.for([REPLACE, DEBOUNCE])("is new once the job has started: %j", async (options) => {
    const { queue, runs, add } = setup();
    const [first, second] = [await add(1, options), await add(2, options)];
    expect(second.id).not.toBe(first.id);
    expect(second).toMatchObject({ outcome: "replaced", existing: { id: first.id, state: "scheduled" } });
    expect(runs).toMatchObject([
      { id: first.id, version: 1 },
      { id: second.id, version: 2 },
    ]);
    expect(await queue.getState(first.id)).toBe("absent");
  });

  it("stays until then", async () => {
    const { add } = setup();
    const first = await add(2, { ...REPLACE, delay: "1h" });
    expect(await add(3)).toMatchObject({ id: first.id, outcome: "replaced" });
  });

  it("changes once for the rows of one call", async () => {
    const { world, queue, runs, add } = setup();
    await add(1);
    const jobs = await queue.addBulk([2, 3].map((data) => ({ name: "push", data, opts: REPLACE })));
    await world.clock.advance("2h");
    expect(jobs[1]!.id).toBe(jobs[0]!.id);
    expect(runs.slice(1)).toMatchObject([{ id: jobs[0]!.id, version: 3 }]);
  });

  it.for([
    { given: undefined, found: "c7", freed: "c8" },
    { given: "c7", found: "c7", freed: "c8" },
    { given: "c8", found: "c8", freed: "c7" },
  ])("takes the jobId along unless the add has another: $given", async ({ given, found, freed }) => {
    const { queue, add } = setup();
    await add(1, { ...REPLACE, jobId: "c7" });
    const { id } = await add(2, { ...REPLACE, delay: "1h", ...(given && { jobId: given }) });
    expect({ found: (await queue.getJob(found))?.id, freed: await queue.getJob(freed) }).toEqual({ found: id });
  });

  it("is announced as a removal and an add", async () => {
    const { world, add } = setup();
    await using events = new QueueEvents("crm", { connection: world.connection });
    const first = await add(1);
    const seen: string[] = [];
    for (const name of ["removed", "added"] as const) events.on(name, ({ id }) => seen.push(`${name} ${id}`));
    const second = await add(2);
    expect(seen).toEqual([`removed ${first.id}`, `added ${second.id}`]);
  });

  it("stays for a caller that waits", async () => {
    const { world, queue, add } = setup();
    const result = queue.addAndWait("push", 1, { opts: { ...REPLACE, backoff: { type: "fixed", delay: "1h" } } });
    await world.clock.advance("1s");
    await add(2);
    expect(await result).toBe(2);
  });

  it("stays for a caller whose dropped add is in the same call", async () => {
    const { queue, add } = setup();
    await add(1);
    const result = queue.addAndWait("push", 0, { opts: { deduplication: { id: "contact-7" } } });
    await add(2);
    expect(await result).toBe(2);
  });

  it("stays for a watcher", async () => {
    const { world, queue, add } = setup();
    const first = await add(1);
    const watched = Array.fromAsync(queue.watch(first.id));
    await world.clock.advance("1s");
    expect((await add(2)).id).toBe(first.id);
    await watched;
  });

  it("stays for a job that has a message", async () => {
    const { queue, add } = setup();
    const first = await add(1);
    await queue.send(first.id, "approved", true);
    expect((await add(2)).id).toBe(first.id);
  });

  it("stays for a parent", async () => {
    const { world, add } = setup();
    const opts = { deduplication: { id: "contact-7" }, backoff: { type: "fixed", delay: "1h" } } as const;
    const children = [{ queueName: "crm", name: "push", data: 1, opts }];
    const flow = await new FlowProducer({ connection: world.connection }).add({
      queueName: "crm",
      name: "push",
      data: 0,
      children,
    });
    await world.clock.advance("1s");
    expect((await add(2)).id).toBe(flow.children[0]!.job.id);
  });
});

describe("a provider's wait", () => {
  it.for([
    ["a response", () => snooze(refusal())],
    ["the text of Retry-After", () => snooze("600")],
    ["a limit for a lane that the job lacks", () => new RateLimitError(refusal(), { scope: "lane" })],
  ] as const)("outlasts new data if it comes from %s", async ([, wait]) => {
    for (const options of [REPLACE, { debounce: { ...DEBOUNCE.debounce, maxWait: "2s" } }]) {
      const { world, runs, add } = setup(wait);
      for (const version of [1, 2, 3]) await add(version, options);
      await world.clock.advance("1h");
      expect(runs.slice(1)).toMatchObject([{ version: 3, seconds: runs[0]!.seconds + 600 }]);
    }
  });

  it("outlasts new data for a job that keeps its ID", async () => {
    const { world, queue, runs, add } = setup(() => snooze(refusal()));
    const first = await add(1);
    await queue.send(first.id, "approved", true);
    for (const version of [2, 3]) await add(version);
    await world.clock.advance("1h");
    expect(runs.slice(1)).toEqual([{ id: first.id, version: 3, seconds: 600 }]);
  });

  it("follows the data into an ordered lane", async () => {
    const { world, queue, runs, add } = setup(() => snooze(refusal()));
    await queue.setLimits({ lanes: { ordered: true } });
    await add(1);
    await queue.pause();
    for (const version of [2, 3]) await add(version, { ...REPLACE, lane: "acme" });
    await queue.resume();
    await world.clock.advance("1h");
    expect(runs.slice(1)).toMatchObject([{ version: 3, seconds: 600 }]);
  });

  it("does not shorten the new job's own delay", async () => {
    const { world, runs, add } = setup(() => snooze(refusal()));
    await add(1);
    await add(2, { ...REPLACE, delay: "20m" });
    await world.clock.advance("1h");
    expect(runs[1]).toMatchObject({ seconds: 1210 });
  });

  it("stays as short as an operator has made it", async () => {
    const { world, queue, runs, add } = setup(() => snooze(refusal()));
    const { id } = await add(1);
    await queue.changeDelay(id, "1m");
    await add(2);
    await world.clock.advance("1h");
    expect(runs[1]).toMatchObject({ version: 2, seconds: 70 });
  });
});

it.for([() => snooze("10m"), () => snooze(new Date("2100-01-01")), () => new Error("HTTP 503")])(
  "new data ends any other wait (%#)",
  async (wait) => {
    const { runs, add } = setup(wait);
    await add(1);
    await add(2);
    expect(runs[1]).toMatchObject({ version: 2, seconds: 10 });
  },
);
