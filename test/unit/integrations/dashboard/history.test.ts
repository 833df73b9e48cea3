/** The dashboard's API on a queue with history. */

/* oxlint-disable typescript/no-unsafe-call, typescript/no-unsafe-member-access -- responses are untyped JSON */
/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-return */

import { describe, expect, it } from "vitest";
import { defineQueue, UnrecoverableError } from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import type { DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { PLACES, readsFixture } from "../../features/history/reads-fixture.ts";
import { pageOf } from "./page-of.ts";

function setup(options: Partial<DashboardOptions> = {}) {
  const site = readsFixture();
  const open = (more: Partial<DashboardOptions> = {}) => pageOf(site.world, "shop", { ...options, ...more });
  const page = open();
  let requests = 0;
  return {
    ...site,
    ...page,
    open,
    cutOff: () => open({ history: `sqlite:${tempFolder()}` }),
    found: async (filter = {}) => (await page.get("history", filter)).jobs.map(({ id }: { id: string }) => id),
    /** A retry as a page sends it, which has just shown the job. */
    async retryOf(this: void, id: string, facts = {}) {
      const { seen } = (await page.get("run", { id })).run;
      return { id, change: "retry", intent: { id: `request-${++requests}`, seen: { ...seen, ...facts } } };
    },
  };
}

describe.each(PLACES)("an ending that is a %s", (place) => {
  const settle = (site: ReturnType<typeof setup>) => (place === "row" ? site.archive() : undefined);

  it("is found by lane, tag, name, scheduler, time, outcome and jobId, newest first", async () => {
    const site = setup();
    const { run, found, world, queue } = site;
    const first = await run("run", { lane: "acme", tags: ["march"], jobId: "first" });
    await world.advance("1h");
    const between = world.clock.now();
    const second = await run("bad", { lane: "acme" });
    await queue.upsertJobScheduler("nightly", { every: "1d" }, { name: "run", data: {} });
    const { id: third } = (await queue.runJobScheduler("nightly")) as { id: string };
    await queue.removeJobScheduler("nightly");
    await world.drain();
    await settle(site);
    expect(await found({ lane: "acme" })).toEqual([second, first]);
    expect(await found({ tag: "march" })).toEqual([first]);
    expect(await found({ name: "bad" })).toEqual([second]);
    expect(await found({ scheduler: "nightly" })).toContain(third);
    expect(await found({ scheduler: "nightly" })).not.toContain(first);
    expect(await found({ lane: "acme", since: between })).toEqual([second]);
    expect(await found({ until: between - 1 })).toEqual([first]);
    expect(await found({ state: "dead" })).toEqual([second]);
    expect(await found({ id: "first" })).toEqual([first]);
  });

  it("is in no count, list of memory or bulk action", async () => {
    const site = setup();
    const id = await site.run("order", { jobId: "order-1" });
    await site.run("run");
    await settle(site);
    const { get } = site;
    expect((await get("queue")).counts).toMatchObject({ completed: 0, dead: 0 });
    for (const filter of [{}, { state: "completed" }, { state: "dead" }, { id }, { id: "order-1" }])
      expect((await get("jobs", filter)).jobs).toEqual([]);
    expect((await get("allJobs", { queue: undefined, search: "order-1" })).rows).toEqual([]);
    expect(await get("count", { state: "dead", name: "order" })).toMatchObject({ count: 0 });
    for (const selection of [{}, { ids: [id] }])
      expect(await site.bulk({ state: "dead", change: "retry", ...selection })).toEqual({ count: 0 });
  });

  it("shows its own steps, logs, errors and result, although the job has ended again", async () => {
    const site = setup();
    const { get, read, queue, carrier, world } = site;
    const id = await site.run("order", {}, { total: 30 });
    carrier.isDown = false;
    await queue.retry(id);
    await world.drain();
    await settle(site);
    const { rows } = await get("endings", { id });
    expect(rows).toMatchObject([
      { ending: "completed" },
      { ending: "dead", error: expect.stringMatching(/no carrier/) },
    ]);
    const died = { id, ending: rows[1].sequence };
    const states = async (at: object) => (await get("run", at)).run.steps.map(({ state }: { state: string }) => state);
    expect([await states(died), await states({ id })]).toEqual([
      ["completed", "failed"],
      ["completed", "completed"],
    ]);
    expect(await get("job", died)).toMatchObject({
      state: "dead",
      logs: [{ line: "charged" }],
      past: { ending: { kind: "dead" } },
      isFinal: true,
    });
    expect((await get("runStep", { ...died, step: "ship" })).errors).toMatchObject([{ message: "no carrier" }]);
    expect((await get("content", { ...died, field: "result" })).preview).toBeUndefined();
    expect((await get("content", { id, field: "result" })).preview.text).toBe('"parcel"');
    expect(await (await read("download", { ...died, field: "payload" })).text()).toBe('{"total":30}');
    expect(await get("job", { id })).toMatchObject({ state: "completed", past: {}, isFinal: false });
    expect((await read("job", { id, ending: died.ending - 1 })).status).toBe(404);
  });
});

it("lists the earlier runs of a jobId that a job in memory holds, a page at a time", async () => {
  const { run, get, queue } = setup();
  const past = [];
  for (let at = 0; at < 21; at++) past.unshift(await run("run", { jobId: "daily" }));
  const { id } = await queue.add("run", {}, { jobId: "daily", delay: "1h" });
  expect(await get("findJob", { id: "daily" })).toMatchObject([{ id }]);
  expect(await get("job", { id })).not.toHaveProperty("past");
  const first = await get("endings", { id: "daily" });
  const second = await get("endings", { id: "daily", before: first.next });
  expect([...first.rows, ...second.rows].map((row) => row.id)).toEqual(past);
  expect([first.rows.length, second.next]).toEqual([20, undefined]);
});

it("finds a removed job by its jobId, and opens it only at its ending", async () => {
  const { run, get, queue } = setup();
  const id = await run("run", { jobId: "later", delay: "30d" });
  await queue.remove(id);
  const [found] = await get("findJob", { queue: undefined, id: "later" });
  expect(found).toMatchObject({ id, ending: "removed" });
  expect(await get("job", { id })).toMatchObject({ state: "absent", hasHistory: true });
  expect(await get("job", { id, ending: found.sequence })).toMatchObject({ details: { jobId: "later" } });
});

it("sends a run again when its job leaves memory", async () => {
  const site = readsFixture({ removeOnFail: false });
  const { get } = pageOf(site.world, "shop");
  const id = await site.run("order");
  const { stamp, past } = await get("run", { id });
  await site.queue.remove(id);
  expect([past, (await get("run", { id, stamp })).run.past]).toEqual([undefined, {}]);
});

it("says that history has a gap, and lists that as a problem", async () => {
  const { run, get, queue, archive } = setup();
  await run("run");
  await archive();
  expect(await get("history")).toEqual({ jobs: [expect.anything()], isRecording: true });
  await queue.setHistory("off");
  expect(await get("history", { name: "run" })).toMatchObject({ isRecording: false, gap: { at: expect.any(Number) } });
  expect((await get("overview", { queue: undefined })).problems).toMatchObject([{ code: "history_gap" }]);
});

describe("a retry from history", () => {
  it("runs once, although it is sent twice, again after a lost reply, and from a page that is out of date", async () => {
    const { run, retryOf, post, open, world, queue, ledger, archive } = setup();
    const id = await run("order");
    await archive();
    const [mine, second, late] = [await retryOf(id), await retryOf(id), await retryOf(id)];
    expect(await post("changeJob", mine)).toEqual({});
    expect(await open().post("changeJob", second)).toMatchObject({ code: "state" });
    // It dies again, and looks as it did before.
    await world.drain();
    expect(await open().post("changeJob", mine)).toEqual({ isReplay: true });
    expect((await post("changeJob", late)).message).toMatch(/^The job has been retried since/);
    await world.drain();
    expect([(await queue.getEndings(id)).length, ledger]).toEqual([2, ["charge"]]);
  });

  it("can start from a step, and repeats a completed job", async () => {
    const { run, retryOf, get, post, world, ledger, carrier } = setup();
    const id = await run("order");
    carrier.isDown = false;
    expect(await get("redoneSteps", { id, step: "charge" })).toMatchObject({ repeated: { names: ["charge", "ship"] } });
    const { intent } = await retryOf(id);
    expect(await post("retryFromStep", { id, step: "charge", state: "dead", intent })).toEqual({});
    await world.drain();
    expect(await post("changeJob", { ...(await retryOf(id)), change: "rerun" })).toEqual({});
    await world.drain();
    expect(ledger).toEqual(["charge", "charge", "charge"]);
  });

  it("does not bring back a job that was removed since its page showed it in memory", async () => {
    const site = readsFixture({ removeOnFail: false });
    const { get, post } = pageOf(site.world, "shop");
    const id = await site.run("bad");
    const { seen } = await get("job", { id });
    await site.queue.remove(id);
    const reply = await post("changeJob", { id, change: "retry", intent: { id: "request-1", seen } });
    expect([reply.code, await site.memory.getState(id)]).toEqual(["state", "absent"]);
  });

  it("shows all that force overrides, and is refused if there is more by then", async () => {
    const { run, retryOf, get, post, world, queue } = setup();
    const id = await run("bad", { jobId: "payout", deduplication: { id: "once" } });
    const kinds = async () => (await get("retryPreview", { id })).map(({ kind }: { kind: string }) => kind);
    expect(await kinds()).toEqual(["deduplicated"]);
    expect((await post("changeJob", await retryOf(id))).message).toMatch(/not retried, because it has a deduplication/);
    const forced = async (objections: string) =>
      await post("changeJob", { ...(await retryOf(id, { objections })), force: true });
    await run("run", { jobId: "payout" });
    expect((await forced("deduplicated")).message).toMatch(/other risks than those that were shown/);
    expect(await kinds()).toEqual(["deduplicated", "job_id_used"]);
    expect(await forced("deduplicated,job_id_used")).toEqual({});
    await world.drain();
    expect(await queue.getEndings(id)).toHaveLength(2);
  });

  it("is not offered for a job with relatives, and no other action touches a past job", async () => {
    const { run, retryOf, get, post, queue } = setup();
    const parent = await run("parent");
    expect([(await get("job", { id: parent })).isFinal, (await get("run", { id: parent })).run.isFinal]).toEqual([
      true,
      true,
    ]);
    expect((await get("flow", { id: parent })).nodes).toMatchObject([{ name: "parent" }, { name: "order" }]);
    expect((await get("retryPreview", { id: parent })).message).toMatch(/has a parent or children/);
    const forced = { ...(await retryOf(parent)), force: true };
    expect((await post("changeJob", forced)).message).toMatch(/has a parent or children/);
    const id = await run("bad");
    for (const change of ["remove", "cancel", "promote"])
      expect(await post("changeJob", { ...(await retryOf(id)), change })).toMatchObject({ code: "state" });
    expect(await post("editJob", { id, payload: "{}", retry: true })).toMatchObject({ code: "state" });
    expect(await queue.getEndings(id)).toHaveLength(1);
  });
});

it("says that the database is unreachable, and keeps every live view and action working", async () => {
  const { run, archive, cutOff } = setup();
  const past = await run("order", { jobId: "past" });
  await archive();
  const id = await run("chat", { jobId: "live" });
  const { read, post } = cutOff();
  const statuses = async (reads: [string, object?][]) =>
    await Promise.all(reads.map(async ([name, input]) => `${name} ${(await read(name, input)).status}`));
  const needing: [string, object?][] = [
    ["history"],
    ["endings", { id }],
    ["findJob", { id: "past" }],
    ["job", { id: past }],
    ["run", { id: past }],
    ["download", { id: past, field: "payload" }],
    ["retryPreview", { id: past }],
  ];
  expect(await statuses(needing)).toEqual(needing.map(([name]) => `${name} 503`));
  expect(await (await read("job", { id: past })).json()).toMatchObject({ code: "history_unavailable" });
  const live: [string, object?][] = [
    ...["queue", "jobs", "failures", "schedulers", "jobSuggestions", "histories"].map((name): [string] => [name]),
    ...["overview", "allJobs", "flows"].map((name): [string, object] => [name, { queue: undefined }]),
    ...["job", "run", "flow", "output", "findJob"].map((name): [string, object] => [name, { id }]),
    ["jobs", { state: "dead" }],
    ["findJob", { queue: undefined, id: "live" }],
    ["findJob", { id: "past", reach: "memory" }],
    ["messageSuggestions", { id, name: "chat" }],
  ];
  expect(await statuses(live)).toEqual(live.map(([name]) => `${name} 200`));
  expect(await post("editJob", { id, payload: "{}", retry: false })).toEqual({});
  expect(await post("changeJob", { id, change: "remove" })).toEqual({});
});

describe("access", () => {
  it("redacts a past job as it does one in memory", async () => {
    const { run, get, read, archive } = setup({ redact: ["email"] });
    const id = await run("order", { tags: ["ada"] }, { email: "ada@example.com", total: 30 });
    await archive();
    const { rows } = await get("endings", { id });
    const at = { id, ending: rows[0].sequence };
    const replies = [rows, await get("history"), await get("findJob", { id })];
    for (const job of [{ id }, at])
      replies.push(
        await get("job", job),
        await get("run", job),
        await get("runStep", { ...job, step: "ship" }),
        await get("content", { ...job, field: "payload" }),
      );
    expect(JSON.stringify(replies)).toContain("total");
    expect(JSON.stringify(replies)).not.toMatch(/\bada\b|no carrier|charged/);
    expect((await read("history", { tag: "ada" })).status).toBe(403);
    expect((await read("download", { ...at, field: "payload" })).status).toBe(403);
  });

  it("holds for a read-only viewer, a stranger, a hidden queue and a dashboard without history", async () => {
    const { run, retryOf, open } = setup();
    const id = await run("bad");
    expect(await open({ readOnly: true }).post("changeJob", await retryOf(id))).toMatchObject({ code: "forbidden" });
    const [stranger, other] = [open({ authorize: () => false }), open({ queues: ["other"] })];
    for (const [name, input] of [["history"], ["histories"], ["endings", { id }], ["job", { id }]] as const)
      expect([(await stranger.read(name, input)).status, (await other.read(name, input)).status]).toEqual([403, 404]);
    expect(await other.get("findJob", { queue: undefined, id })).toEqual([]);
    const { get } = open({ history: false });
    expect(await get("histories")).toEqual({ queues: ["shop"], isShown: false });
    expect(await get("job", { id })).toMatchObject({ state: "absent", hasHistory: false });
    expect([await get("history"), await get("endings", { id })]).toMatchObject([{ code: "state" }, { rows: [] }]);
  });

  it("reads an encrypted queue's history only with its key", async () => {
    const world = openWorld();
    const codec = withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32) }] });
    const vault = defineQueue("vault", { jobs: { open: {} }, codec, history: { age: "1d" } });
    const fail = () => Promise.reject(new UnrecoverableError("secret error"));
    world.worker(vault, vault.handlers({ open: fail }), { removeOnFail: true }).on("failed", () => {});
    const { id } = await world.queue(vault).add("open", { pin: "secret data" });
    await world.advance("1m");
    const secrets = async (options: Partial<DashboardOptions>) => {
      const { get } = pageOf(world, "vault", options);
      const replies = [
        get("history"),
        get("endings", { id }),
        get("job", { id }),
        get("content", { id, field: "payload" }),
      ];
      return (await Promise.all(replies)).map((reply) => JSON.stringify(reply).includes("secret"));
    };
    expect(await secrets({ queues: [vault] })).toEqual([true, true, true, true]);
    expect(await secrets({ codec: () => codec })).toEqual([true, true, true, true]);
    expect(await secrets({})).toEqual([false, false, false, false]);
  });
});
