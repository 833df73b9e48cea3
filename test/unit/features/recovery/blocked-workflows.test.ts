/** What an operator sees of blocked workflows, and how those of one error are resumed or cancelled. */

/* oxlint-disable typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- responses are untyped JSON */

import { inspect } from "node:util";
import { Registry } from "prom-client";
import { expect, it, onTestFinished } from "vitest";
import { metricsText } from "../../../../src/cli/metrics/metrics-text.ts";
import { readQueue } from "../../../../src/cli/metrics/queue-reading.ts";
import { sampleBlockedIds } from "../../../../src/features/recovery/retry/blocked-jobs.ts";
import { type Codec, defineQueue, type WatchEvent, watchResponse } from "../../../../src/index.ts";
import { createDashboard, type DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import { createHttpApi } from "../../../../src/integrations/http/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { prometheusMetrics } from "../../../../src/runtime/telemetry/prometheus.ts";
import { writeModule } from "../../../servers/integration/sandbox/sandboxed.ts";
import { run } from "../../cli/run.ts";
import { lasting } from "../../cli/store.ts";
import { pageOf } from "../../integrations/dashboard/page-of.ts";
import { collect } from "../output/watcher.ts";
import { blockingShop, type Code, chargeAndShip } from "../steps/blocking/blocking-shop.ts";

const LATE = "may outlive the provider's idempotency key";

/** An order ships, and then sends mail. Either can be down. */
const shipAndMail: Code = async (step, tools) => {
  await step.version(1);
  await chargeAndShip(step, tools);
  await step.run("mail", tools.work("mail"));
};

function setup(code: Code = shipAndMail, options: Partial<DashboardOptions> = {}) {
  const site = blockingShop(code);
  const { connection } = site.world;
  async function call(path: string, init?: RequestInit) {
    const dashboard = createDashboard({ connection, authorize: () => true, onAction() {}, ...options });
    const response = await dashboard.fetch(new Request(`http://localhost/_api/${path}`, init));
    const body = await response.json();
    await dashboard.close();
    return body;
  }
  const headers = { "Content-Type": "application/vnd.echomq+json" };
  /** The worker is away meanwhile, which saves a day of tries. */
  async function passDay(): Promise<void> {
    await site.stop();
    await site.clock.advance("25h");
    await site.after(site.deploy());
  }
  return {
    ...site,
    get: (name: string, input: object = {}) =>
      call(`${name}?input=${encodeURIComponent(JSON.stringify({ queue: "shop", ...input }))}`),
    post: (name: string, input: object) =>
      call(name, { method: "POST", headers, body: JSON.stringify({ queue: "shop", ...input }) }),
    bulk: pageOf(site.world, "shop").bulk,
    cli: (...args: string[]) =>
      run(args, { env: { ECHOMQ_URL: "valkey://store" }, openEngine: ({ logger }) => lasting(connection, logger) }),
    /** Blocks one order at `mail` until its tries stop, and then two at `ship`. */
    async twoOutages() {
      site.down.clear();
      site.down.add("mail");
      const mailed = await site.place();
      await passDay();
      site.down.add("ship");
      return { mailed, shipped: [await site.place(), await site.place()] };
    },
  };
}

const group = (cause: string) => ({ state: "scheduled", blocked: true, cause });

it("watch reports the block, and again when the tries stop", async () => {
  let result: unknown = 1n;
  const { queue, clock, down, after } = setup((step, { work }) =>
    step.run("ship", () => {
      work("ship")();
      return result;
    }),
  );
  const { id } = await queue.add("order", {});
  const { events, done } = collect(queue.watch(id));
  const blocksOf = (all: WatchEvent[]) => all.flatMap((event) => (event.type === "state" && event.blocked) || []);
  await clock.advance("1m");
  expect(blocksOf(events)).toEqual([{ reason: "failing", error: "Error: ship is down", stopped: undefined }]);
  down.clear();
  await clock.advance("10m");
  const stopped = { reason: "failing", error: expect.stringContaining("BigInt"), stopped: "unstorable" };
  expect(blocksOf(events).at(-1)).toEqual(stopped);
  const late = collect(queue.watch(id));
  await clock.advance("1m");
  expect(blocksOf(late.events)).toEqual([stopped]);
  result = 1;
  await after(queue.retry(id));
  expect([(await done).at(-1)?.type, (await late.done).at(-1)?.type]).toEqual(["completed", "completed"]);
});

it("a browser gets a fixed text for a block's error", async () => {
  const { queue, place, after } = setup((step) => step.run("ship", () => Promise.reject(new Error("down\nsecret"))));
  const id = await place();
  const response = watchResponse(queue, id, new Request("http://localhost/"));
  const text = response.text();
  await after(Promise.resolve());
  await after(queue.remove(id));
  expect(await text).toContain('"blocked":{"reason":"failing","error":"The job is blocked"}');
});

it("the counts, the metrics and the Failures page tell the causes apart", async () => {
  const { world, queue, twoOutages, deploy, after, get } = setup();
  const { shipped } = await twoOutages();
  await queue.add("order", {}, { delay: "1d" });
  expect(await queue.getBlockedCounts()).toEqual({ mismatch: 0, failing: 2, stopped: 1 });
  await deploy((step) => step.version(1).then(() => step.sleep("other", 1)));
  await after(queue.retry(shipped[0]!));
  expect(await queue.getBlockedCounts()).toEqual({ mismatch: 1, failing: 1, stopped: 1 });

  const registry = new Registry();
  prometheusMetrics({ queues: [queue], registry });
  const reading = await readQueue(world.connection, "shop", 0);
  for (const text of [await registry.metrics(), metricsText(new Map([["shop", reading]]))]) {
    expect(text).toContain('echomq_queue_blocked_jobs{queue="shop"} 3');
    for (const cause of ["mismatch", "failing", "stopped"])
      expect(text).toContain(`echomq_queue_blocked_jobs_by_cause{queue="shop",cause="${cause}"} 1`);
  }
  const { blocked, retrying } = await get("failures");
  expect(retrying.groups).toEqual([]);
  expect(blocked.groups).toMatchObject([
    { cause: "Error: mail is down", count: 1, stoppedCount: 1, steps: ["mail"] },
    { cause: "Error: ship is down", count: 1, stoppedCount: 0, steps: ["ship"] },
    { cause: "The deployed code does not match the steps", count: 1, stoppedCount: 0 },
  ]);
  expect(await get("count", group("Error: ship is down"))).toMatchObject({ count: 1 });
});

it("a parent that waits in children.run is shown and resumed by its child's error", async () => {
  const { queue, clock, place, down, after, get, bulk } = setup((_, { context, job }) =>
    context.children.run({ parcel: job("pack") }),
  );
  const id = await place();
  await clock.advance("25m");
  const { blocked } = await get("failures");
  expect(blocked.groups).toMatchObject([{ cause: "Error: ship is down", count: 1, latest: { id } }]);
  down.clear();
  await after(bulk({ ...group("Error: ship is down"), change: "promote" }));
  expect(await queue.getState(id)).toBe("completed");
});

it("a sample of a large index has both of its ends", async () => {
  const { connection } = setup().world;
  const ids = Array.from({ length: 105 }, (_, at) => String(1000 + at));
  await connection.command(["ZADD", "emq:{other}:blocked", ...ids.flatMap((id) => ["0", id])]);
  const { ids: sample, size } = await sampleBlockedIds(connection, "other", 20);
  expect({ size, count: new Set(sample).size, first: sample[0], last: sample.at(-1) }).toEqual({
    size: 105,
    count: 20,
    first: "1000",
    last: "1104",
  });
});

it("the dashboard resumes the workflows of one error, and counts those whose tries have stopped", {
  tags: "slow",
}, async () => {
  const { queue, twoOutages, down, after, get, post, bulk } = setup();
  const { mailed, shipped } = await twoOutages();
  const stopped = await get("count", { ...group("Error: mail is down"), change: "promote" });
  expect(stopped).toMatchObject({ count: 1, consequences: [{ kind: "outlives_key", count: 1 }] });
  const resume = { ...group("Error: ship is down"), change: "promote" };
  const { until, ...counted } = await get("count", resume);
  expect(counted).toMatchObject({ count: 2, consequences: [] });
  await after(post("bulk", { ...resume, until }));
  // They are blocked again, and a colleague with the same count must not try them twice.
  expect(await post("bulk", { ...resume, until })).toMatchObject({ count: 0 });
  down.clear();
  expect(await after(bulk(resume))).toMatchObject({ count: 2 });
  const states = await Promise.all([mailed, ...shipped].map((id) => queue.getState(id)));
  expect(states).toEqual(["scheduled", "completed", "completed"]);
});

it("the dashboard cancels the workflows of one error", async () => {
  const { queue, twoOutages, done, after, get, bulk } = setup();
  const { mailed, shipped } = await twoOutages();
  expect(await get("cancelCount", group("Error: ship is down"))).toMatchObject({ count: 2 });
  expect(await after(bulk({ ...group("Error: ship is down"), change: "cancel" }))).toEqual({ count: 2 });
  const states = await Promise.all([mailed, ...shipped].map((id) => queue.getState(id)));
  expect(states).toEqual(["scheduled", "dead", "dead"]);
  expect(done.filter((name) => name === "refund")).toHaveLength(2);
});

it("a redacting dashboard shows no error of a blocked workflow", async () => {
  const { place, get } = setup(shipAndMail, { redactText: true });
  await place();
  const shown = await get("failures");
  expect(shown.blocked.groups).toHaveLength(1);
  expect(JSON.stringify(shown)).not.toContain("is down");
});

it("a listener's error does not quote the data that a schema has rejected", async () => {
  const validate = (value: unknown) => ({ issues: [{ message: `${String(value)} is no address` }] });
  const data = { "~standard": { version: 1, vendor: "test", validate } } as const;
  const shop = defineQueue("shop", { workflows: { order: { data, ifExhausted: "block" } } });
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const errors: string[] = [];
  world
    .worker(shop, shop.handlers({ order() {} }), { heartbeatInterval: "1m" })
    .on("attempt-failed", () => {})
    .on("blocked", (_job, error) => errors.push(inspect(error, { depth: 5 })));
  await world.queue("shop").add("order", "secret");
  await world.clock.advance("1h");
  expect(errors).toEqual([expect.stringContaining("does not match its schema")]);
  expect(errors[0]).not.toContain("secret");
});

it("the command line resumes or cancels the workflows of one error", { tags: "slow" }, async () => {
  const { queue, twoOutages, down, after, cli } = setup();
  const { mailed, shipped } = await twoOutages();
  down.clear();
  const ofError = (text: string) => ["search", "shop", "--blocked", "--error", text];
  const resumed = await after(cli(...ofError("ship is down"), "--promote"));
  expect(resumed).toMatchObject({ out: "2 matching jobs promoted\n", err: expect.not.stringContaining(LATE) });
  expect((await cli(...ofError("mail is down"), "--promote", "--dry-run")).err).toContain(LATE);
  await after(cli(...ofError("mail is down"), "--cancel", "--yes"));
  const states = await Promise.all([mailed, ...shipped].map((id) => queue.getState(id)));
  expect(states).toEqual(["dead", "completed", "completed"]);
});

it.each(["retry", "promote"])(
  "echomq %s warns only of a workflow whose tries have stopped",
  { tags: "slow" },
  async (command) => {
    const { queue, twoOutages, down, after, cli } = setup();
    const { mailed, shipped } = await twoOutages();
    down.clear();
    expect(await after(cli(command, "shop", shipped[0]!))).toMatchObject({ code: 0, err: "" });
    expect(await after(cli(command, "shop", mailed))).toMatchObject({ code: 0, err: expect.stringContaining(LATE) });
    expect(await queue.getState(mailed)).toBe("completed");
  },
);

it("the dashboard and the command line say that an undone workflow is over", async () => {
  const { queue, place, read, after, get, post, cli } = setup();
  const id = await place();
  await after(queue.cancel(id));
  expect(await cli("retry", "shop", id)).toMatchObject({
    code: 1,
    err: expect.stringMatching(/cannot continue.*--from-step/),
  });
  const isOver = expect.stringMatching(/cannot continue.*step/);
  expect(await get("retryPreview", { id })).toMatchObject({ message: isOver });
  expect(await get("retryPreview", { id, fromStep: "charge" })).toMatchObject([
    { kind: "overrides_cancel" },
    { kind: "repeats_undone" },
  ]);
  const edit = { id, payload: '{"new":1}', retry: true, keepResults: true };
  expect(await post("editJob", edit)).toMatchObject({ message: isOver });
  expect((await read(id)).data).toEqual({});
});

it("resumed workflows keep to the queue's limits", { tags: "slow" }, async () => {
  const { queue, clock, down, done } = setup();
  await queue.addBulk(Array.from({ length: 12 }, () => ({ name: "order", data: {} })));
  await clock.advance("1m");
  await queue.setLimits({ rate: { max: 4, duration: "1m" } });
  down.clear();
  expect(await queue.promoteJobs({ blocked: true })).toBe(12);
  const shipped = () => done.filter((name) => name === "ship").length;
  await clock.advance("10s");
  expect(shipped()).toBe(4);
  await clock.advance("3m");
  expect(shipped()).toBe(12);
});

it("the HTTP status reports a block, and an add that it drops is reported", async () => {
  const { queue, place, warnings } = setup();
  await place({ jobId: "order-1" });
  const api = createHttpApi({ queues: [queue], token: "a-long-random-secret" });
  const headers = { authorization: "Bearer a-long-random-secret" };
  const response = await api.fetch(new Request("http://localhost/queues/shop/jobs/order-1", { headers }));
  expect(await response.json()).toMatchObject({ state: "scheduled", error: "The job is blocked" });
  await api.close();
  await place({ jobId: "order-1" });
  expect(warnings.join()).toContain("That job is blocked by an error.");
});

it("the message names a step that only fromStep repeats, and the dashboard retries from it", async () => {
  const { place, read, down, after, post } = setup((step, { work }) =>
    step.run("ship", work("ship"), { attempts: 1 }).catch(async () => {
      await step.run("log", work("log"));
      throw new Error("no parcel");
    }),
  );
  const id = await place();
  expect((await read(id)).blocked?.message).toMatch(/Step "ship" has failed for good.*fromStep/);
  down.clear();
  await after(post("retryFromStep", { id, step: "ship", state: "dead" }));
  expect((await read(id)).state).toBe("completed");
});

it("the command line completes a step and an undo", async () => {
  const { queue, place, read, down, after, cli } = setup();
  down.add("mail").add("refund");
  const id = await place();
  expect(await cli("complete-step", "shop", id, "charge")).toMatchObject({ code: 2, out: "" });
  expect(await after(cli("complete-step", "shop", id, "ship", '{"id":7}'))).toMatchObject({ code: 0, err: "" });
  expect(await queue.getSteps(id)).toMatchObject([{}, { result: { id: 7 }, attempts: 2 }, { name: "mail" }]);
  await after(queue.cancel(id));
  expect(await after(cli("complete-undo", "shop", id, "charge"))).toMatchObject({ code: 0, err: "" });
  expect((await read(id)).cleanUp).toBe("done");
});

it("a result that is given in the dashboard is redacted, and stays out of the activity log", async () => {
  const actions: unknown[] = [];
  const { place, after, get, post } = setup(shipAndMail, {
    redact: ["pin"],
    onAction: (action) => actions.push(action),
  });
  const id = await place();
  await after(post("completeStep", { id, step: "ship", payload: '{"pin":"secret"}' }));
  expect(actions).toMatchObject([{ action: "completeStep", input: { id, step: "ship" }, outcome: "ok" }]);
  const shown = [await get("run", { id }), await get("steps", { id })];
  expect(shown[0].run.steps[1]).toMatchObject({ byOperator: true });
  expect(JSON.stringify([actions, shown])).not.toContain("secret");
});

const codec: Codec = {
  name: "secret",
  encode: (value) => btoa(JSON.stringify(value)),
  decode: (bytes) => JSON.parse(atob(new TextDecoder().decode(bytes))),
};

it("the command line completes a step with the codec from --definitions", async () => {
  const definitions = writeModule(`
    import { defineQueue } from "echomq";
    const codec = { name: "${codec.name}", encode: ${String(codec.encode)}, decode: ${String(codec.decode)} };
    export const shop = defineQueue("shop", { workflows: { order: {} }, codec });`);
  const { world, deploy, after, cli } = setup();
  await deploy((step, { work }) => step.run("ship", work("ship")), { codec });
  const queue = world.queue("shop", { codec });
  const { id } = await after(queue.add("order", {}));
  const ran = await cli("complete-step", "shop", id, "ship", '{"parcel":"P7"}', "--definitions", definitions);
  expect(ran).toMatchObject({ code: 0, err: "" });
  await world.clock.advance("1s");
  expect(await queue.getJob(id)).toMatchObject({ state: "completed", returnValue: { parcel: "P7" } });
});

it.each(["data", "results"])("no route completes a step without the codec of the job's %s", async (encoded) => {
  const { world, queue, deploy, after, post, cli } = setup();
  const order: Code = async (step, { work }) => {
    if (encoded === "results") await step.run("quote", () => 5);
    return await step.run("ship", work("ship"));
  };
  await deploy(order, { codec });
  const withCodec = world.queue("shop", { codec });
  const { id } = await after((encoded === "data" ? withCodec : queue).add("order", {}));
  const before = await withCodec.getSteps(id);
  const refusal = { code: "unknown_codec", message: expect.stringContaining("Nothing was changed") };
  await expect(queue.completeStep(id, "ship", 7)).rejects.toMatchObject(refusal);
  expect(await post("completeStep", { id, step: "ship", payload: "7" })).toMatchObject(refusal);
  expect(await cli("complete-step", "shop", id, "ship", "7")).toMatchObject({
    code: 2,
    out: "",
    err: expect.stringContaining("--definitions"),
  });
  expect(await withCodec.getSteps(id)).toEqual(before);
  await after(withCodec.completeStep(id, "ship", 7));
  expect((await withCodec.getJob(id))?.returnValue).toBe(7);
});

it("a read-only dashboard completes nothing", async () => {
  const { place, post } = setup(shipAndMail, { readOnly: true });
  expect(await post("completeStep", { id: await place(), step: "ship" })).toMatchObject({ code: "forbidden" });
});

it("the dashboard and the command line say that a parent has given up on a job", async () => {
  const { queue, place, get, cli } = setup(async (step, { charge, job }) => {
    await charge();
    await step.call("ship", job("pack", { attempts: 1 }));
  });
  await place();
  const { id } = (await queue.searchJobs({ name: "pack" })).jobs[0]!;
  expect(await get("retryPreview", { id })).toMatchObject([{ kind: "parent_undone" }]);
  expect((await get("retryPreview", { id, isFlow: true })).message).toContain("undone or replaced");
  expect(await cli("retry", "shop", id, "--flow")).toMatchObject({
    code: 1,
    err: expect.stringContaining("undone or replaced"),
  });
});

it("the message names the latest of the steps that have failed for good", async () => {
  const { place, read } = setup(async (step, { work }) => {
    for (const name of ["post", "courier"]) await step.run(name, work("ship"), { attempts: 1 }).catch(() => {});
    await step.run("log", work("log"));
    throw new Error("no parcel");
  });
  expect((await read(await place())).blocked?.message).toContain('Step "courier" has failed for good');
});

it("the preview of a cancellation lists the undos that are left, latest first", async () => {
  const { place, get } = setup(async (step, { charge, work }) => {
    await step.run("hold", work("hold"), { undo: work("release") });
    await step.rollback("back");
    await charge();
    await step.run("ship", work("ship"), { undo: work("recall") });
  });
  expect((await get("cancelPreview", { id: await place() })).undos).toEqual({ names: ["ship", "charge"], count: 2 });
});
