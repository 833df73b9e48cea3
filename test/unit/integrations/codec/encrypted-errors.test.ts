/** What readers with and without the key get of the errors and log lines of an encrypted queue. */

import { describe, expect, it, onTestFinished } from "vitest";
import { UNREADABLE_TEXT } from "../../../../src/features/payload/stored-texts.ts";
import { defineQueue, type Handler, type Queue, QueueEvents, UnrecoverableError } from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { createTestWorld, dumpQueue } from "../../../../src/integrations/testing/index.ts";
import { errorOf } from "../../../support/errors.ts";
import { codec, SECRET, startFailing, vault } from "./failing-jobs.ts";

const CIPHERTEXT = "echomq-encrypted";

interface StepFailed {
  readonly cause: Error & { readonly code?: number };
}

function openWorld() {
  const world = createTestWorld();
  onTestFinished(() => world[Symbol.asyncDispose]());
  return world;
}

async function afterFailures() {
  const world = openWorld();
  const heard: string[] = [];
  const events = new QueueEvents(vault, { connection: world.connection }).on("dead", ({ error }) => heard.push(error));
  await events.waitUntilReady();
  const started = await startFailing(world.connection);
  await world.advance("2s");
  onTestFinished(async () => void (await Promise.all([started.close(), events.close()])));
  return { ...started, world, heard };
}

/** Everything that the methods of a queue say about one job. */
async function readAll(queue: Queue, id: string): Promise<Record<string, unknown>> {
  const job = await queue.getJob(id);
  const watch = queue.watch(id);
  const events = [(await watch.next()).value];
  if (job?.state === "dead") for await (const event of watch) events.push(event);
  await watch.return();
  return {
    lastError: job?.lastError ?? job?.blocked,
    error: job?.error,
    history: job?.history,
    explain: await queue.explain(id),
    search: await queue.searchJobs({ id }),
    steps: await queue
      .getSteps(id)
      .then((steps) =>
        steps === "gone" ? [] : steps.flatMap(({ failures }) => failures.map(({ error }) => error.message)),
      ),
    logs: await queue.getLogs(id),
    entries: await queue.getLogEntries(id),
    result: (await errorOf(queue.result(id, { timeout: 0 }))).message,
    events,
  };
}

const OF_A_DEATH = ["lastError", "error", "explain", "search", "result", "events"];
const OF_A_RUN = [...OF_A_DEATH, "history"];
const OF_A_BLOCK = ["lastError", "explain", "search", "events"];
const OF_A_RETRY = ["lastError", "error", "history", "explain", "search"];

/** The members of {@link readAll} that show each job's error. */
const SHOWN: Record<string, string[]> = {
  throws: OF_A_RUN,
  rejects: OF_A_RUN,
  text: OF_A_RUN,
  object: OF_A_RUN,
  repeats: OF_A_RUN,
  retrying: [...OF_A_RETRY, "logs", "entries"],
  logs: [...OF_A_RUN, "logs", "entries"],
  late: OF_A_RUN,
  cancelled: OF_A_DEATH,
  parent: OF_A_DEATH,
  reads: OF_A_RUN,
  step: [...OF_A_RUN, "steps"],
  caught: ["steps"],
  blocked: [...OF_A_BLOCK, "steps"],
  handler: OF_A_BLOCK,
  undo: [...OF_A_RUN, "steps"],
  calls: [...OF_A_RUN, "steps"],
  overdue: OF_A_RUN,
  many: [...OF_A_RUN, "steps"],
};

const membersWith = (read: Record<string, unknown>, text: string) =>
  Object.keys(read).filter((name) => JSON.stringify(read[name] ?? "").includes(text));

describe("after every kind of failure", { tags: "slow" }, () => {
  it("the store has none of the data", async () => {
    const { world, queue, states, idOf } = await afterFailures();
    const found = await Promise.all(Object.keys(states).map(async (id) => [id, await queue.getState(idOf(id))]));
    expect(Object.fromEntries(found)).toEqual(states);
    await world.advance("3h");
    expect((await queue.getJob("stuck"))?.blocked?.error).toContain(SECRET);
    const keys = await dumpQueue(world.connection, "vault");
    expect(keys.filter((key) => JSON.stringify(key).includes(SECRET))).toEqual([]);
  });

  it("a reader with the key sees each error", async () => {
    const { queue, flows, heard, idOf } = await afterFailures();
    for (const [id, shown] of Object.entries(SHOWN)) {
      const read = await readAll(queue, idOf(id));
      expect(membersWith(read, SECRET), id).toEqual(expect.arrayContaining(shown));
      expect([...membersWith(read, CIPHERTEXT), ...membersWith(read, UNREADABLE_TEXT)], id).toEqual([]);
    }
    expect(heard.length).toBeGreaterThan(10);
    // An event has only the start of an error, and an overdue call's error names the child's last.
    expect(heard.filter((error) => !error.includes(SECRET) && !error.includes("by its deadline"))).toEqual([]);
    expect(heard.filter((error) => error.includes(CIPHERTEXT) || error.includes(UNREADABLE_TEXT))).toEqual([]);
    expect((await flows.getFlow({ id: idOf("reads"), queueName: "vault" }))?.children[0]?.error).toContain(SECRET);
    const { jobs } = await queue.searchJobs({ error: `${SECRET} at last` });
    expect(jobs.map(({ jobId }) => jobId)).toEqual(["repeats"]);
  });

  it.each([
    ["no key", {}],
    ["a wrong key", { codec: withEncryption(json, { keys: [{ id: "k1", key: new Uint8Array(32) }] }) }],
  ])("a reader with %s gets a placeholder", async (_, options) => {
    const { world, idOf } = await afterFailures();
    const queue = world.queue("vault", options);
    for (const [id, shown] of Object.entries(SHOWN)) {
      const read = await readAll(queue, idOf(id));
      expect(membersWith(read, UNREADABLE_TEXT), id).toEqual(expect.arrayContaining(shown));
      expect([...membersWith(read, CIPHERTEXT), ...membersWith(read, SECRET)], id).toEqual([]);
    }
    expect(await queue.removeJobs({ state: "dead", error: "key" })).toBe(0);
    expect((await queue.getJob("late"))?.deathReason).toBe("deadline");
    expect((await queue.getJob("rejects"))?.error?.name).toBe("UnrecoverableError");
  });

  it.each([
    ["shows errors with the definition", { queues: [vault] }, SECRET],
    ["shows errors with the codec", { codec: () => codec }, SECRET],
    ["shows placeholders without the key", {}, UNREADABLE_TEXT],
  ])("the dashboard %s", async (_, options, shown) => {
    const { world, queue, idOf: nameOf } = await afterFailures();
    const dashboard = createDashboard({ connection: world.connection, authorize: () => true, ...options });
    onTestFinished(() => dashboard.close());
    const idOf = async (jobId: string) => (await queue.getJob(nameOf(jobId)))!.id;
    const reads = [
      ["failures", {}],
      ["jobs", { state: "dead" }],
      ["job", { id: await idOf("throws") }],
      ["job", { id: await idOf("logs") }],
      ["job", { id: await idOf("blocked") }],
      ["job", { id: await idOf("parent") }],
      ["run", { id: await idOf("undo") }],
      ["run", { id: await idOf("step") }],
    ] as const;
    for (const [name, input] of reads) {
      const path = `${name}?input=${encodeURIComponent(JSON.stringify({ queue: "vault", ...input }))}`;
      const text = await (await dashboard.fetch(new Request(`http://localhost/_api/${path}`))).text();
      expect(text, path).toContain(shown);
      expect(text, path).not.toContain(CIPHERTEXT);
    }
  });
});

describe("an encrypted error", () => {
  const secure = defineQueue("secure", { jobs: { run: {} }, workflows: { order: {} }, codec });

  async function failedWith(error: Error, attempts = 1) {
    const world = openWorld();
    const queue = world.queue("q", { codec });
    world.worker("q", () => Promise.reject(error), { codec });
    const { id } = await queue.add("run", {}, { attempts, backoff: 1 });
    await world.advance("1s");
    return { world, id, job: (await queue.getJob(id))! };
  }

  it("is stored once if it repeats, and differently for each job", async () => {
    const error = new Error("x".repeat(1000));
    const [one, other] = [await failedWith(error, 5), await failedWith(error)];
    expect(one.job.history.map(({ error }) => error?.message)).toEqual(Array(5).fill(error.message));
    expect(JSON.stringify(await dumpQueue(one.world.connection, "q")).length).toBeLessThan(5000);
    const { id } = await other.world.queue("q", { codec }).add("run", {}, { attempts: 1 });
    await other.world.advance("1s");
    const stored = (each: string) => other.world.connection.command(["HGET", `emq:{q}:job:${each}`, "last_error"]);
    expect(await stored(id)).not.toBe(await stored(other.id));
  });

  it("keeps its start, code and cause if it is long", async () => {
    const error = Object.assign(new Error(`Start ${"é".repeat(1800)}`, { cause: new Error("End") }), { code: "E1" });
    const { job } = await failedWith(error, 2);
    const expected = { message: expect.stringMatching(/^Start é+\.\.\.é+$/), code: "E1", cause: { message: "End" } };
    expect(job.history).toMatchObject([{ error: expected }, { error: expected }]);
  });

  it("stays readable under an older key", async () => {
    const { world, id } = await failedWith(new Error("down"));
    const keys = [
      { id: "k2", key: new Uint8Array(16) },
      { id: "k1", key: new Uint8Array(32).fill(7) },
    ];
    const errorWith = async (context = "") =>
      (await world.queue("q", { codec: withEncryption(json, { keys, context }) }).getJob(id))?.error?.message;
    expect([await errorWith(), await errorWith("another")]).toEqual(["down", UNREADABLE_TEXT]);
  });

  it("is stored encrypted if a shield's step throws it after a cancellation", async () => {
    const world = openWorld();
    const order: Handler = async (_, { step }) => {
      await step.run("reserve", () => {}, { undo() {} });
      try {
        await step.wait("paid");
      } finally {
        await step.shield((own) => own.run("notify", () => Promise.reject(new UnrecoverableError(SECRET))));
      }
    };
    world.worker("q", order, { codec });
    const queue = world.queue("q", { codec });
    const { id } = await queue.add("order", {});
    await world.advance("1s");
    await queue.cancel(id);
    await world.advance("1s");
    expect(await queue.getJob(id)).toMatchObject({ cleanUp: "failed", lastError: expect.stringContaining(SECRET) });
    expect(JSON.stringify(await dumpQueue(world.connection, "q"))).not.toContain(SECRET);
  });

  it("reaches a catch block unchanged in a replay, and never as a placeholder", async () => {
    const world = openWorld();
    const seen: unknown[] = [];
    const order: Handler = async (_, { step }) => {
      await step
        .run("charge", () => Promise.reject(Object.assign(new UnrecoverableError("declined"), { code: 402 })))
        .catch(({ cause }: StepFailed) => seen.push([cause.name, cause.message, cause.code]));
      await step.wait("go");
    };
    const optional = withEncryption(json, { keys: [{ id: "k1", key: new Uint8Array(32) }] });
    const queue = world.queue("q");
    const first = world.worker("q", order, { codec: optional });
    const { id } = await queue.add("order", {}, { removeOnComplete: false });
    await world.advance("1m");
    await first.close();
    const keyless = world.worker("q", order);
    await queue.send(id, "go");
    await world.advance("2h");
    expect((await queue.explain(id)).text).toContain("encrypted under a key that this worker lacks");
    expect((await queue.getJob(id))?.blocked?.reason).toBe("failing");
    await keyless.close();
    world.worker("q", order, { codec: optional });
    await world.advance("1h");
    expect(await queue.getState(id)).toBe("completed");
    expect(seen).toEqual([1, 2].map(() => ["UnrecoverableError", "declined", 402]));
  });

  it.each([
    ["with its definition", () => secure.job("run", {}), false],
    ["by name, without the key", () => ({ queueName: "secure", name: "run" }), true],
  ])("reaches a workflow that has called the job %s", async (_, job, isClear) => {
    const world = openWorld();
    const optional = withEncryption(json, { keys: [{ id: "k1", key: new Uint8Array(32).fill(7) }] });
    world.worker("secure", () => Promise.reject(new UnrecoverableError("declined")), { codec: optional });
    world.worker("shop", (_, { step }) => step.call("pay", job()).catch(({ cause }: StepFailed) => cause.message));
    const { id } = await world.queue("shop").add("order", {}, { removeOnComplete: false });
    await world.advance("1m");
    expect(await world.queue("shop").result(id)).toBe("declined");
    expect(JSON.stringify(await dumpQueue(world.connection, "secure")).includes("declined")).toBe(isClear);
  });
});
