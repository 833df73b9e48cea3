/** What single calls cost, in commands and in round trips. */

import { describe, expect, it, vi } from "vitest";
import { FlowProducer } from "../../../../src/index.ts";
import { createTestWorld, type TestWorld } from "../../../../src/integrations/testing/index.ts";

/** Returns what `action` sends, by round trip: the names of the commands that go out before any has replied. */
async function roundTripsOf({ connection }: TestWorld, action: () => Promise<unknown>): Promise<string[][]> {
  const trips: string[][] = [];
  let hasReplied = true;
  const spies = (["command", "act"] as const).map((method) => {
    const send = connection[method].bind(connection) as (...call: unknown[]) => Promise<never>;
    return vi.spyOn(connection, method).mockImplementation((...call: unknown[]) => {
      if (hasReplied) trips.push([]);
      hasReplied = false;
      trips.at(-1)?.push(String([call[0]].flat()[0]));
      return send(...call).finally(() => {
        hasReplied = true;
      });
    });
  });
  await action();
  for (const spy of spies) spy.mockRestore();
  return trips;
}

const jobsIn = (lanes: readonly (string | undefined)[]) =>
  lanes.map((lane) => ({ name: "send", data: {}, opts: { lane } }));

it("retries a plain job with one call", async () => {
  await using world = createTestWorld();
  const queue = world.queue("mail");
  const worker = world.worker("mail", () => Promise.reject(new Error("down"))).on("failed", () => {});
  const { id } = await queue.add("send", {}, { attempts: 1 });
  await world.clock.advance("1s");
  await worker.close();
  expect(await queue.retry(id, "completed")).toBe("not_completed");
  await expect(queue.retry(id, { fromStep: "charge" })).rejects.toMatchObject({ code: "invalid_step" });
  await expect(queue.retry(id, { cleanUp: true })).rejects.toMatchObject({ code: "invalid_option" });
  expect(await roundTripsOf(world, () => queue.retry(id))).toEqual([["FEDIT"]]);
  expect(await queue.retry(id)).toBe("not_dead");
  expect((await queue.listIds("pending")).ids).toEqual([id]);
});

describe.each([
  ["remove", "REMOVE", "pending"],
  ["cancel", "CANCEL", "dead"],
] as const)("%s", (method, command, parentState) => {
  it("takes one round trip", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    const { id } = await queue.add("send", {});
    expect(await roundTripsOf(world, () => queue[method](id))).toEqual([[command, "EXISTS"]]);
    expect(await queue.count()).toBe(0);
  });

  it.each([false, true])("has signalled a parent in another queue when it returns (overtaken: %s)", async (isLate) => {
    await using world = createTestWorld();
    const { connection } = world;
    await using flows = new FlowProducer({ connection });
    const flow = await flows.add({
      name: "pack",
      queueName: "orders",
      children: [{ name: "send", queueName: "mail" }],
    });
    const act = connection.act.bind(connection);
    vi.spyOn(connection, "act").mockImplementation(async (...call) => {
      if (isLate) await connection.command(["PING"]);
      return await act(...call);
    });
    await world.queue("mail")[method](flow.children?.[0]?.job.id ?? "");
    expect((await world.queue("orders").listIds(parentState)).ids).toEqual([flow.job.id]);
  });
});

it("removeFlow reads each child with one command in each of its two walks", async () => {
  await using world = createTestWorld();
  await using flows = new FlowProducer({ connection: world.connection });
  const children = Array.from({ length: 200 }, () => ({ name: "send", queueName: "mail" }));
  const { job } = await flows.add({ name: "report", queueName: "mail", children });
  const trips = await roundTripsOf(world, () => flows.removeFlow({ id: job.id, queueName: "mail" }));
  expect(trips.flat().length).toBeLessThan(2 * 200 + 40);
  expect(await world.queue("mail").count()).toBe(0);
});

describe("searchJobs", () => {
  it("reads small lanes together", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    await queue.addBulk(jobsIn(Array.from({ length: 100 }, (_, at) => `t${at}`)));
    const trips = await roundTripsOf(world, () => queue.searchJobs({ state: "pending" }));
    expect(trips.length).toBeLessThan(20);
  });

  it("lists lanes of any size in order, within the limit and the budget of each page", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    const sizes = [1, 0, 0, 3, 1, 1, 12, 0, 1, 2, 1, 0, 0, 0, 0, 7, 1, 0];
    const lanes = sizes.map((_, at) => `t${at + 10}`);
    const laneOfEach = [undefined, ...lanes.flatMap((lane, at) => Array.from({ length: sizes[at] ?? 0 }, () => lane))];
    const jobs = await queue.addBulk(jobsIn(laneOfEach).map((job, at) => ({ ...job, name: at % 3 ? "send" : "skip" })));
    for (const lane of lanes) await queue.lane(lane).pause();
    const wanted = jobs.filter(({ name }) => name === "send").map(({ id }) => id);
    for (const limit of [1, 2, 5, 100]) {
      for (const budget of [1, 3, 8, 2000]) {
        const [found, budgets]: [string[], number[]] = [[], []];
        let cursor: string | undefined;
        do {
          const page = await queue.searchJobs({ state: "pending", name: "send" }, { limit, budget, cursor });
          expect(page.jobs.length).toBeLessThanOrEqual(limit);
          found.push(...page.jobs.map(({ id }) => id));
          budgets.push(page.scanned);
          cursor = page.cursor;
        } while (cursor !== undefined);
        expect({ limit, budget, found }).toEqual({ limit, budget, found: wanted });
        expect(Math.max(...budgets)).toBeLessThanOrEqual(budget);
        // Each empty lane counts as one job.
        if (limit === 100 && budget === 2000) expect(budgets).toEqual([jobs.length + 8]);
      }
    }
  });

  it.each(["since", "until", "dueBy"])("does not parse the text of %s for each job", async (name) => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    await queue.addBulk(jobsIn(Array.from({ length: 50 }, () => undefined)));
    using parse = vi.spyOn(Date, "parse");
    const time = name === "since" ? "2001-01-01T00:00:00Z" : "2201-01-01T00:00:00Z";
    expect((await queue.searchJobs({ state: "pending", [name]: time })).jobs).toHaveLength(50);
    expect(parse.mock.calls.length).toBeLessThan(10);
  });
});

describe("a scan of the server", () => {
  const scansOf = async (world: TestWorld, action: () => Promise<unknown>) =>
    (await roundTripsOf(world, action)).flat().filter((name) => name === "SCAN").length;

  it("is not needed to find the jobs of a small queue", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    const actions = {
      cancelJobs: () => queue.cancelJobs({ name: "send" }),
      removeJobs: () => queue.removeJobs({ name: "send", state: ["pending", "scheduled", "completed"] }),
    };
    await queue.lane("paused").pause();
    for (const [name, action] of Object.entries(actions)) {
      await queue.addBulk(jobsIn([undefined, "open", "paused"]));
      await queue.add("send", {}, { delay: "1h" });
      let count = 0;
      const scans = await scansOf(world, async () => (count = await action()));
      expect({ name, scans, count }).toEqual({ name, scans: 0, count: 4 });
    }
  });

  it("finds the jobs of a queue with too many lanes for one command", { tags: "slow" }, async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    await queue.addBulk(jobsIn(Array.from({ length: 1001 }, (_, at) => `t${at}`)));
    expect(await queue.cancelJobs({ name: "send" })).toBe(1001);
  });

  it("is what lets obliterate delete the data that no index lists, and one is enough", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    const worker = world.worker("mail", async () => "private");
    await queue.add("send", {}, { jobId: "ada", keepResult: "1h" });
    await queue.add("send", {}, { deduplication: { id: "grace", ttl: "1h" } });
    await world.connection.command(["XADD", "emq:{mail}:stream:audit", "*", "user", "ada"]);
    await world.clock.advance("1s");
    await worker.close();
    const keys = async () => String(await world.connection.command(["KEYS", "emq:{mail}:*"]));
    expect(await queue.count()).toBe(0);
    for (const part of [":result", "de:%rs:ada", "de:grace", "stream:audit"]) expect(await keys()).toContain(part);
    expect(await scansOf(world, () => queue.obliterate({ force: true }))).toBe(1);
    expect(await keys()).toBe("");
  });

  it.each([
    ["after the scan has passed its keys", () => true],
    ["of which the scan meets only the set", (key: string) => key.includes(":job:")],
    ["of which the scan meets only the hash", (key: string) => !key.includes(":job:")],
  ])("is repeated by obliterate for a job %s", async (_, isPassed) => {
    await using world = createTestWorld();
    const { connection } = world;
    const queue = world.queue("mail");
    const command = connection.command.bind(connection);
    let hasAdded = false;
    vi.spyOn(connection, "command").mockImplementation(async (parts) => {
      if (parts[0] !== "SCAN" || hasAdded) return await command(parts);
      hasAdded = true;
      await queue.add("send", {});
      const [cursor, keys] = (await command(parts)) as [string, string[]];
      return [cursor, keys.filter((key) => !isPassed(key))];
    });
    await queue.obliterate({ force: true });
    expect(await command(["KEYS", "emq:{mail}:*"])).toEqual([]);
  });
});

it("getOverview goes straight to the lane index when COUNTS finds too many lanes", async () => {
  await using world = createTestWorld();
  const queue = world.queue("mail");
  await queue.addBulk(Array.from({ length: 1001 }, (_, at) => ({ name: "send", data: {}, opts: { lane: `t${at}` } })));
  await queue.getOverview();
  const act = vi.spyOn(world.connection, "act");
  expect((await queue.getOverview()).counts.pending).toBe(1001);
  expect(act.mock.calls.map(([command]) => command)).toEqual(["COUNTS", "GINDEX"]);
});
