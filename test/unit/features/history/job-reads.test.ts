/** The reads of one job reach history, and nothing else does. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { borrowed } from "../../../../src/core/support/engine-lease.ts";
import { withHistory } from "../../../../src/features/history/history.ts";
import { readAtEnding } from "../../../../src/features/history/history-endings.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { CONTEXT } from "../../../../src/features/queue/queue-context.ts";
import { checkReplay, type EchoMQError, FlowProducer, Queue } from "../../../../src/index.ts";
import { openMemory } from "../../../../src/runtime/connection/no-embedded-engines.ts";
import { openHistory } from "../../../../src/runtime/history/open-history.ts";
import { lasting } from "../../cli/store.ts";
import { PLACES, readsFixture } from "./reads-fixture.ts";

const UNAVAILABLE = { code: "history_unavailable" };
const UNKNOWN = "JOB0Nb1VTbfnu4";

describe.each(PLACES)("a job that is a %s", (place) => {
  async function setup(name: string, { isDown = false } = {}) {
    const fixture = readsFixture();
    fixture.carrier.isDown = isDown;
    const id = await fixture.run(name, { jobId: "order-1" }, { sku: "tea" });
    if (place === "row") await fixture.archive();
    return { ...fixture, id };
  }

  it("is found by every read, by its ID and its jobId, and stays out of memory", async () => {
    const { queue, memory, id } = await setup("order");
    for (const name of [id, "order-1"]) {
      const job = (await queue.getJob(name))!;
      expect(job).toMatchObject({
        id,
        state: "completed",
        data: { sku: "tea" },
        returnValue: "parcel",
        isFromHistory: true,
      });
      expect([await job.getState(), await job.getLogs(), await job.result()]).toEqual([
        "completed",
        ["charged"],
        "parcel",
      ]);
      expect(await queue.getState(name)).toBe("completed");
      expect(await queue.getSteps(name)).toMatchObject([{ result: 30 }, { result: "parcel" }]);
      expect(await queue.getLogs(name)).toEqual(["charged"]);
      expect(await queue.getLogEntries(name)).toEqual([{ line: "charged", at: expect.any(Number), attempt: 1 }]);
      expect(await queue.explain(name)).toMatchObject({ id, state: "completed" });
      const events = await Array.fromAsync(queue.watch(name));
      expect(events.filter(({ type }) => type === "step")).toHaveLength(2);
      expect(events.at(-1)).toMatchObject({ type: "completed", result: "parcel" });
    }
    expect(await memory.getState(id)).toBe("absent");
  });

  it("reports its death", async () => {
    const { queue, id } = await setup("order", { isDown: true });
    await expect(queue.result(id)).rejects.toMatchObject({
      code: "job_failed",
      message: expect.stringContaining("no carrier"),
    });
    expect((await queue.explain(id)).text).toContain("no carrier");
    expect((await Array.fromAsync(queue.watch(id))).at(-1)).toMatchObject({ type: "dead" });
  });

  it("gives its result only for its generated ID", async () => {
    const { queue } = await setup("run");
    await expect(queue.result("order-1")).rejects.toMatchObject({ code: "job_removed" });
  });

  it("is shown in its flow, with its children", async () => {
    const { world, shop, id } = await setup("parent");
    await using flows = new FlowProducer({ connection: world.connection, queues: [shop] });
    for (const name of [id, "order-1"]) {
      const tree = (await flows.getFlow({ id: name, queueName: "shop" }))!;
      expect(tree).toMatchObject({ id, state: "completed", children: [{ state: "completed", result: "parcel" }] });
      expect(tree.children[0]!.job!.data).toBe("child");
    }
  });

  it("does not change counts, jobIds, cancellation, removal, messages or bulk actions", async () => {
    const { cutOff, queue, id } = await setup("order", { isDown: true });
    for (const client of [queue, cutOff()]) {
      expect((await client.getJobCounts()).dead).toBe(0);
      for (const name of [id, "order-1"]) {
        const outcomes = [client.cancel(name), client.remove(name), client.promote(name), client.updateData(name, 1)];
        expect(await Promise.all([...outcomes, client.send(name, "go", {})])).toEqual(Array(5).fill("gone"));
      }
      for (const filter of [{ id }, { id: "order-1" }, { name: "order" }]) {
        expect(await client.retryJobs(filter, { dryRun: true })).toBe(0);
        expect(await client.cancelJobs(filter)).toBe(0);
        expect(await client.removeJobs({ ...filter, state: "dead" })).toBe(0);
      }
      expect(await client.retry("order-1")).toBe("gone");
      expect(await client.getJobs("dead")).toEqual([]);
    }
    expect((await cutOff().add("run", {}, { jobId: "order-1" })).outcome).toBe("added");
  });
});

it("a jobId means its holder, and else the run that ended last", async () => {
  const { queue, run, archive, carrier } = readsFixture({ workflowHistory: { count: 10 } });
  carrier.isDown = false;
  await run("order", { jobId: "a" });
  await archive();
  const second = await run("run", { jobId: "a" });
  expect([(await queue.getJob("a"))!.id, (await queue.explain("a")).id]).toEqual([second, second]);
  const third = await run("run", { jobId: "a", delay: "1h" });
  expect(await queue.getJob("a")).toMatchObject({ id: third, isFromHistory: undefined });
});

it("a cancelled job reads as dead, and a removed one as absent", async () => {
  const { queue, run } = readsFixture();
  const [cancelled, removed] = [await run("run", { delay: "1h" }), await run("run", { delay: "1h", jobId: "r" })];
  await queue.cancel(cancelled, "not needed");
  await queue.remove(removed);
  expect(await Promise.all([cancelled, removed, "r"].map((id) => queue.getState(id)))).toEqual([
    "dead",
    "absent",
    "absent",
  ]);
  expect(await queue.getEndings("r")).toMatchObject([{ ending: "removed", job: { lastError: "removed" } }]);
  expect((await queue.getJob(cancelled))?.lastError).toBe("not needed");
  expect((await queue.searchJobs({ id: cancelled })).jobs).toMatchObject([{ isCancelled: true }]);
});

it("a result that is too large for a waiting caller comes from history, if that is in reach", async () => {
  const { world, shop, queue, worker, cutOff, archive } = readsFixture();
  await worker.close();
  const large = "x".repeat(1_100_000);
  world.worker(shop, () => large, { history: false, sizeLimit: 2_000_000 });
  const { id } = await queue.add("run", {}, { keepResult: "1h" });
  await world.drain();
  await archive();
  const roomy = world.queue("shop", { defaultJobOptions: { sizeLimit: 2_000_000 } });
  expect(await roomy.result(id)).toHaveLength(large.length);
  await expect(cutOff().result(id)).rejects.toMatchObject({ code: "result_too_large" });
});

describe("a job that moves during a read", () => {
  /** Runs `action` after the client's call number `at`, before that gets its reply. */
  function clientWith({ world, shop }: ReturnType<typeof readsFixture>, at: number, action: () => Promise<unknown>) {
    let calls = 0;
    let acting: Promise<unknown> | undefined;
    const held = async <Reply>(send: () => Promise<Reply>) => {
      const isDue = ++calls === at;
      await acting;
      const reply = await send();
      if (isDue) acting = action();
      await acting;
      return reply;
    };
    const { connection } = world;
    const engine = lasting(connection, world.logger);
    engine.act = (...args) => held(() => connection.act(...args));
    engine.command = (parts) => held(() => connection.command(parts));
    const history = openHistory(undefined, { engine: connection, definition: undefined });
    return { client: new QueueCore(shop, borrowed(engine), { history }), hasActed: () => calls >= at };
  }

  it.each(["ends", "is archived", "is retried"])("is found if it %s after any of the read's calls", async (move) => {
    for (let at = 1, hasActed = true; hasActed; at++) {
      const fixture = readsFixture();
      const { queue, worker, world, run, archive } = fixture;
      const id = await run("order", { jobId: "o", ...(move === "ends" && { delay: "1h" }) });
      if (move === "is retried") await worker.pause();
      const reader = clientWith(fixture, at, async () => {
        if (move === "is retried") return expect(await queue.retry(id)).toBe("ok");
        if (move === "ends") await queue.promote(id).then(() => world.drain());
        await archive();
      });
      expect(await reader.client.getJob("o"), `call ${at}`).toMatchObject({ id });
      hasActed = reader.hasActed();
    }
  });
});

describe("without its database", () => {
  it("a read that misses memory throws, and one of a job in memory works", async () => {
    const { cutOff, run, archive } = readsFixture();
    const [past, live] = [await run("run", { jobId: "past" }), await run("run", { jobId: "live", delay: "1h" })];
    await archive();
    const client = cutOff();
    for (const read of ["getJob", "getState", "getSteps", "getLogs", "getLogEntries", "explain"] as const) {
      for (const name of [past, "past", UNKNOWN])
        await expect(client[read](name), read).rejects.toMatchObject(UNAVAILABLE);
      for (const name of [live, "live"]) await client[read](name);
    }
    for (const call of [
      () => client.result(past),
      () => client.watch(past).next(),
      () => client.watch("past").next(),
      () => client.retry(past),
    ])
      await expect(call()).rejects.toMatchObject(UNAVAILABLE);
  });

  it("a wait or a watch ends as it would without history when its job is cancelled", async () => {
    const { world, cutOff, queue, run, archive } = readsFixture();
    const id = await run("run", { delay: "1h" });
    const client = cutOff();
    const waits = [client, queue].map((each) => each.result(id).catch(({ code }: EchoMQError) => code));
    const watch = Array.fromAsync(client.watch(id));
    await world.advance(10);
    await queue.cancel(id);
    await archive();
    await world.advance("20s");
    expect(await Promise.all(waits)).toEqual(["job_removed", "job_removed"]);
    expect((await watch).at(-1)).toMatchObject({ type: "gone" });
  });

  it("checkReplay works, because it replays only unfinished workflows", async () => {
    const { cutOff, handlers, run } = readsFixture();
    await run("order");
    await run("chat");
    expect(await checkReplay(cutOff(), handlers)).toMatchObject({ checked: 1, blockedCount: 0 });
  });

  it("a client without one names the variable, also for a snapshot, unless it has chosen to see only memory", async () => {
    const { world, shop, run } = readsFixture();
    const id = await run("run");
    vi.stubEnv("ECHOMQ_HISTORY", "");
    onTestFinished(() => void vi.unstubAllEnvs());
    const connection = lasting(world.connection, world.logger);
    await using defined = new Queue(shop, { connection });
    await using named = new Queue("shop", { connection });
    await using namedFlows = new FlowProducer({ connection });
    await using flows = new FlowProducer({ connection, queues: [shop] });
    for (const read of [
      () => defined.getJob(id),
      () => flows.getFlow({ id, queueName: "shop" }),
      () => named.getEndings(id),
      () => named.getJob(id),
      () => named.getState("some-job-id"),
      () => named.searchJobs({}),
      () => named.result(id),
      () => named.watch(id).next(),
      () => namedFlows.getFlow({ id, queueName: "shop" }),
    ])
      await expect(read()).rejects.toMatchObject({
        ...UNAVAILABLE,
        message: expect.stringContaining("ECHOMQ_HISTORY"),
      });
    await using blind = new Queue("shop", { connection, history: false });
    expect(await blind.getJob(id)).toBeUndefined();
    await expect(blind.result(id)).rejects.toMatchObject({ code: "job_removed" });
    await using blindFlows = new FlowProducer({ connection, history: false });
    expect(await blindFlows.getFlow({ id, queueName: "shop" })).toBeUndefined();
    expect((await named.searchJobs({ state: "pending" })).jobs).toEqual([]);
    expect((await named.searchJobs({}, { source: "memory" })).jobs).toEqual([]);
    expect(await flows.getFlow({ id, queueName: "other" })).toBeUndefined();
    expect((await defined.add("run", {})).outcome).toBe("added");
    await named.setHistory("off");
    expect(await named.getJob(id)).toBeUndefined();
  });

  it("a queue without history never opens it", async () => {
    const { world } = readsFixture();
    const other = world.queue("other", { history: "sqlite:/missing/history.db" });
    expect([await other.getJob(UNKNOWN), await other.getJob("a"), await other.retry(UNKNOWN)]).toEqual([
      undefined,
      undefined,
      "gone",
    ]);
    expect([await other.getEndings("a"), (await other.searchJobs()).jobs]).toEqual([[], []]);
  });
});

it("without the embedded engine, a read of history names the export condition", async () => {
  const { world, run } = readsFixture();
  const id = await run("run");
  const history = { ...openHistory(undefined, { engine: world.connection })!, scratch: openMemory };
  const client = new QueueCore("shop", borrowed(withHistory(world.connection, history)));
  await expect(client.getJob(id)).rejects.toMatchObject({
    code: "unsupported",
    message: expect.stringMatching(/history.*echomq-no-embedded/),
  });
});

describe("getEndings", () => {
  it("lists each ending of a job or a jobId as it was, across rows and snapshots", async () => {
    const { world, queue, run, archive, carrier } = readsFixture();
    const first = await run("order", { jobId: "o" });
    await archive();
    carrier.isDown = false;
    await queue.retry(first);
    await world.drain();
    const second = await run("run", { jobId: "o" }, 7);
    const endings = await queue.getEndings("o");
    expect(endings).toMatchObject([
      {
        ending: "dead",
        job: { id: first, state: "dead" },
        steps: [{ result: 30 }, { state: "failed" }],
        logs: ["charged"],
      },
      { ending: "completed", job: { id: first }, steps: [{ result: 30 }, { result: "parcel" }] },
      { ending: "completed", job: { id: second, data: 7 }, steps: [], logs: [] },
    ]);
    expect(await queue.getEndings(first)).toHaveLength(2);
    const stateAt = (sequence: number) =>
      readAtEnding(queue[CONTEXT].engine, { id: first, queueName: "shop", sequence }, (view) =>
        new QueueCore("shop", borrowed(view)).getState(first),
      );
    expect(await Promise.all(endings.map(({ sequence }) => stateAt(sequence)))).toEqual([
      "dead",
      "completed",
      undefined,
    ]);
  });

  it("pages back through any number of them", { tags: "slow" }, async () => {
    const { queue, run, archive } = readsFixture();
    for (let n = 0; n < 130; n++) {
      await run("run", { jobId: "o" }, n);
      if (n === 9) await archive();
    }
    expect((await queue.getEndings("o")).map(({ job }) => job.data)).toEqual(
      Array.from({ length: 100 }, (_, n) => n + 30),
    );
    const all: unknown[] = [];
    for (let page = await queue.getEndings("o", { limit: 60 }); page.length > 0;) {
      all.unshift(...page.map(({ job }) => job.data));
      page = await queue.getEndings("o", { limit: 60, before: page[0]!.sequence });
    }
    expect(all).toEqual(Array.from({ length: 130 }, (_, n) => n));
  });

  it.each(PLACES)("ends a page of large ones early, in a %s", { tags: "slow" }, async (place) => {
    const { queue, run, archive } = readsFixture();
    for (let n = 0; n < 12; n++) await run("run", { jobId: "o" }, "x".repeat(1_000_000));
    if (place === "row") await archive();
    const page = await queue.getEndings("o");
    expect(page).toHaveLength(9);
    expect(await queue.getEndings("o", { before: page[0]!.sequence })).toHaveLength(3);
  });

  it("refuses bad options", async () => {
    const { queue } = readsFixture();
    for (const options of [{ limit: 0 }, { limit: 101 }, { before: -1 }])
      await expect(queue.getEndings("o", options)).rejects.toMatchObject({ code: "invalid_option" });
    await expect(queue.getEndings("")).rejects.toMatchObject({ code: "invalid_job_id" });
  });
});
