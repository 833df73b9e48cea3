/** After its first call, an action by tag finds the jobs that lack their definition's tags in an index. */

import { describe, expect, it, vi } from "vitest";
import { Archiver, defineQueue, exportQueues, FlowProducer, importQueues, typed } from "../../../../src/index.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const INDEX = "emq:{mail}:gindex:untagged";
const filter = { tag: "t:acme" };
const data = { tenant: "acme" };
const later = { delay: "1h" } as const;

function setup(extra = {}) {
  const mail = defineQueue("mail", {
    jobs: { send: { data: typed<{ tenant: string }>() } },
    lane: ({ tenant }) => tenant,
    tags: ({ tenant }) => [`t:${tenant}`],
    ...extra,
  });
  const world = openWorld({ checkedQueue: "mail" });
  const [queue, byName] = [world.queue(mail), world.queue("mail")];
  const count = () => queue.cancelJobs(filter, { dryRun: true });
  /** Makes one command fail. */
  const refuse = (name: string, code: "permission" | "disconnected") => {
    // Only a queue that is too large for a snapshot is scanned.
    const act = world.connection.act.bind(world.connection);
    if (name === "SCAN")
      vi.spyOn(world.connection, "act").mockImplementation(async (...call) =>
        call[0] === "LANEJOBS" ? -1 : await act(...call),
      );
    const command = world.connection.command.bind(world.connection);
    return vi.spyOn(world.connection, "command").mockImplementation(async (words) => {
      if (words[0] === name) throw new EchoMQError(code, "refused");
      return await command(words);
    });
  };
  return { world, mail, queue, byName, count, refuse };
}

type Setup = ReturnType<typeof setup>;

const job = { name: "send", queueName: "mail", data };

async function addFlow({ world }: Setup, children: NonNullable<Parameters<FlowProducer["add"]>[0]["children"]>) {
  await using flows = new FlowProducer({ connection: world.connection });
  await flows.add({ ...job, children });
}

describe("after an earlier action, one reaches", () => {
  it.each<[string, number, (setup: Setup) => Promise<unknown>]>([
    ["a job", 1, ({ byName }) => byName.add("send", data)],
    ["a delayed job", 1, ({ byName }) => byName.add("send", data, later)],
    ["a bulk", 2, ({ byName }) => byName.addBulk([job, job].map(({ name }) => ({ name, data })))],
    [
      "a job whose replacement has no tags",
      1,
      async ({ byName }) => {
        const options = { ...later, deduplication: { id: "d", replace: true } };
        await byName.add("send", { tenant: "other" }, { ...options, tags: ["own"] });
        await byName.add("send", data, options);
      },
    ],
    ["a flow", 3, (each) => addFlow(each, [job, job])],
    ["a nested flow", 4, (each) => addFlow(each, [{ ...job, children: [job, job] }])],
    ["a job that a message adds", 1, ({ byName }) => byName.send("ada", "go", 1, { add: { name: "send", data } })],
  ])("%s", async (_, expected, add) => {
    const each = setup();
    expect(await each.count()).toBe(0);
    await add(each);
    expect(await each.count()).toBe(expected);
  });

  it("a scheduler's occurrence and a workflow's successor", async () => {
    const { world, byName, count } = setup();
    await count();
    await byName.upsertJobScheduler("tick", { every: "1m", limit: 1 }, { name: "send", data });
    for (const item of [1, 2]) await byName.send("ada", "go", item, { add: { name: "send", data } });
    world.worker("mail", async (_job, { step }) => {
      if ((await step.wait("go")).data === 2) await step.sleep("rest", "1h");
    });
    await world.advance("2m");
    expect(await count()).toBe(2);
  });

  it("an imported job", async () => {
    const [from, to] = [setup(), setup()];
    await from.byName.add("send", data);
    await from.queue.pause();
    expect([await from.count(), await to.count()]).toEqual([1, 0]);
    await importQueues(exportQueues({ connection: from.world.connection }), { connection: to.world.connection });
    expect(await to.count()).toBe(1);
  });

  it("a job that has come back from history", async () => {
    const { world, mail, byName, count } = setup({ history: { age: "1d" } });
    await using archiver = new Archiver(mail, { connection: world.connection });
    await archiver.waitUntilReady();
    await archiver.close();
    const { id } = await byName.add("send", data);
    const worker = world.worker("mail", () => {});
    await world.drain();
    await worker.close();
    expect(await count()).toBe(0);
    await byName.retry(id, { state: "completed" });
    expect(await count()).toBe(1);
  });
});

it("a later removal sends about as few commands as one without the definition", async () => {
  const { world, queue, byName, count } = setup();
  const others = Array.from({ length: 300 }, (_, at) => ({ name: "send" as const, data: { tenant: `t${at}` } }));
  await queue.addBulk([...others, ...others.map((other) => ({ ...other, opts: later }))]);
  await count();
  const spies = [vi.spyOn(world.connection, "command"), vi.spyOn(world.connection, "act")];
  const cost = async (caller: Pick<typeof byName, "removeJobs">) => {
    await queue.add("send", data);
    for (const spy of spies) spy.mockClear();
    expect(await caller.removeJobs({ ...filter, state: ["pending", "scheduled"] })).toBe(1);
    return spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0);
  };
  expect(await cost(queue)).toBeLessThan((await cost(byName)) + 15);
});

it("the next call finishes an index whose scan was cut off", async () => {
  const { byName, count, refuse } = setup();
  await byName.add("send", data);
  const spy = refuse("SCAN", "disconnected");
  await expect(count()).rejects.toMatchObject({ code: "disconnected" });
  spy.mockRestore();
  expect(await count()).toBe(1);
});

it.each(["HSET", "SCAN"])("a role without %s walks the queue", async (name) => {
  const { byName, count, refuse } = setup();
  const spy = refuse(name, "permission");
  for (const expected of [1, 2]) {
    await byName.add("send", data);
    expect(await count()).toBe(expected);
  }
  spy.mockRestore();
});

it.each([INDEX, "emq:{mail}:meta"])("the index is built again after %s was deleted", async (key) => {
  const { world, byName, count } = setup();
  await count();
  await world.connection.command(["DEL", key]);
  await byName.add("send", data);
  expect(await count()).toBe(1);
});

it("workers prune the index of a queue that has no tagged job, and obliterate deletes it", async () => {
  const { world, byName, count } = setup();
  await count();
  await byName.addBulk(Array.from({ length: 300 }, () => ({ name: "send", data })));
  await byName.add("send", data, { delay: "1d" });
  const worker = world.worker("mail", () => {}, { removeOnComplete: true });
  await world.advance("11m");
  expect(await world.connection.command(["ZCARD", INDEX])).toBeLessThan(10);
  expect(await count()).toBe(1);
  await worker.close();
  await byName.obliterate({ force: true });
  expect(await world.connection.command(["EXISTS", INDEX, "emq:{mail}:meta"])).toBe(0);
});
