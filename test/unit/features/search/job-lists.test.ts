/** What a list shows of a stored job, which jobs a filter selects, and how far a search or a bulk action goes. */

import { describe, expect, it } from "vitest";
import { borrowed } from "../../../../src/core/support/engine-lease.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { CONTEXT } from "../../../../src/features/queue/queue-context.ts";
import { activityText, stepAttemptsOf } from "../../../../src/features/search/activity-text.ts";
import { cancelJobs } from "../../../../src/features/search/cancel-jobs.ts";
import type { JobFilter } from "../../../../src/features/search/job-filter.ts";
import type { JobSummary } from "../../../../src/features/search/job-summary.ts";
import { searchRetryIndex } from "../../../../src/features/search/search-jobs.ts";
import { UnfinishedJobs } from "../../../../src/features/search/unfinished-jobs.ts";
import { countWaits } from "../../../../src/features/search/wait-counts.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { PARKED_AT } from "../../../../src/protocol/shared-values.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { Patient } from "../doctor/damage.ts";

const AT = "2030-03-01T00:00:00.000Z";
const NOW = Date.parse(AT);
const SETS: Record<string, string> = { scheduled: "schedule", awaiting_children: "awaiting" };
const BLOCKED = { reason: "failing", message: "no", error: "Error: down", since: 1, retryAt: 2 };

function setup() {
  const ports = createTestPorts({ now: NOW });
  const engine = new EmbeddedEngine({ ports });
  const [queue, store] = [new QueueCore("q", borrowed(engine)), new Patient(engine, "q")];
  return {
    ports,
    engine,
    queue,
    store,
    source: queue[CONTEXT],
    async put(this: void, state: string, score: number, fields: Record<string, string> = {}) {
      const id = await store.row({ state, attempts: "1", ...fields });
      await store.put(SETS[state] ?? state, score, id);
      return id;
    },
    names: async (filter: JobFilter = {}) => (await queue.searchJobs(filter)).jobs.map(({ name }) => name).join(""),
  };
}

describe("a job's activity", () => {
  const step = (more = {}) => ({ name: "s", kind: "run", state: "waiting", ...more });
  const at = (...steps: object[]) => ({ isSuspended: true, isWorkflow: true, steps });
  const dead = (more: object) => ({ state: "dead", isWorkflow: true, ...more });
  const retryingStep = { name: "s", kind: "run", failed: 2 };
  const summary = (job: object) => ({ state: "scheduled", isRetrying: false, ...job }) as JobSummary;

  it.each<[string | undefined, object]>([
    [undefined, { state: "completed", ...at(step()) }],
    ["cancelled", { state: "dead", isCancelled: true }],
    ["cancelled", { state: "active", isCancelled: true }],
    [undefined, { state: "active", isWorkflow: true }],
    ["cancelled", { state: "active", isCancelled: true, isWorkflow: true }],
    ["cleaning up", { state: "active", isCancelled: true, isWorkflow: true, cleanUp: "running" }],
    [`delayed until ${AT}`, { dueAt: NOW }],
    ["delayed until 9000000000000000 ms", { dueAt: 9e15 }],
    [`waits to retry until ${AT}`, { dueAt: NOW, isRetrying: true }],
    ["waits to retry", { isRetrying: true }],
    ["waits for an earlier job", { waitKind: "job" }],
    ["has failed, and waits for a retry", { waitKind: "job", error: "boom" }],
    ['waits for limiter "api"', { limiter: "api" }],
    ["suspended", { ...at(), dueAt: NOW }],
    [`step "s" sleeps until ${AT} and 2 more`, at(step({ kind: "sleep", dueAt: NOW }), step(), step())],
    ['step "s" waits for message "a" or "b"', at(step({ kind: "wait", for: ["a", "b"] }))],
    ['step "s" waits for its child', at(step({ kind: "call" }))],
    ["waits for its children", at(step({ kind: "children" }))],
    ['step "s" waits for limiter "api"', { ...at(step({ limiter: "api", dueAt: NOW })), limiter: "api" }],
    ['step "s" is delayed', at(step())],
    ['step "s" is delayed', { ...at(step()), retryingStep: { ...retryingStep, kind: "undo" } }],
    ['step "s" is delayed', { ...at(step()), retryingStep: { ...retryingStep, name: "other" } }],
    [
      'step "s" waits to retry and 2 more',
      { ...at(step({ name: "other" }), step({ kind: "undo" }), step()), retryingStep },
    ],
    ['step "s" waits to retry', { state: "pending", steps: [step()], isRetrying: true, retryingStep }],
    ['at step "s"', { state: "pending", steps: [step({ dueAt: NOW })] }],
    ['after step "s"', { state: "active", steps: [step({ state: "completed" })] }],
    ['running the undo of "s"', { state: "active", steps: [step({ kind: "undo", runningSince: 0 })] }],
    ["failed", dead({})],
    ['failed at step "s", cleaned up', dead({ steps: [step({ state: "failed" })], cleanUp: "done" })],
    [
      'clean-up failed, cancelled after step "s"',
      dead({ steps: [step({ state: "completed" })], isCancelled: true, cleanUp: "failed" }),
    ],
    ["blocked: needs a later version", { blocked: { reason: "version" } }],
    ["blocked: the replay failed", { blocked: { reason: "error" } }],
    ['blocked: expected "a", but called "b"', { blocked: { reason: "step", expected: "a", called: "b" } }],
    ['blocked: expected "a", but called no step', { blocked: { reason: "step", expected: "a" } }],
    ["blocked: its handler keeps failing", { blocked: BLOCKED }],
    ["blocked: a called job keeps failing", { blocked: { ...BLOCKED, child: { id: "A" } } }],
    [
      'blocked: step "a" has failed, and waits for a retry',
      { blocked: { ...BLOCKED, expected: "a", stopped: "expired" } },
    ],
  ])("is %j (case %#)", (text, job) => {
    expect(activityText(summary(job), true)).toBe(text);
  });

  it("leaves out due times on request", () => {
    const jobs = [{ dueAt: NOW }, at(step({ kind: "sleep", dueAt: NOW }))];
    expect(jobs.map((job) => activityText(summary(job), false))).toEqual([undefined, 'step "s" sleeps']);
  });

  it("counts the attempts of the retrying step, or else of a function that has failed", () => {
    const steps = [step({ kind: "undo", failed: 9 }), step(), step({ failed: 3 })];
    expect([{}, { steps }, { steps, retryingStep }].map((job) => stepAttemptsOf(summary(job)))).toEqual([
      undefined,
      3,
      2,
    ]);
  });
});

describe("a summary", () => {
  it("has a job's stored fields and the gist of its error", async () => {
    const { queue, put } = setup();
    const error = 'TypeError: fetch failed\n    at f (a.js:1:1)\ncaused by Error: refused\n    code: "ECONNREFUSED"';
    const run = { worker: "w", started_at: "10", finished_at: "25", last_error: error };
    const id = await put("dead", 25, { alias: "%id:7", group: "acme", tags: "a\0b\0", priority: "4", ...run });
    expect((await queue.searchJobs({ state: "dead" })).jobs).toStrictEqual([
      {
        id,
        name: "default",
        state: "dead",
        attempts: 1,
        attempt: 1,
        priority: 4,
        isRetrying: false,
        jobId: "7",
        lane: "acme",
        tags: ["a", "b"],
        error: "TypeError: fetch failed",
        errorCause: "Error: refused",
        errorCode: "ECONNREFUSED",
        createdAt: NOW,
        dueAt: undefined,
        worker: "w",
        startedAt: 10,
        finishedAt: 25,
        durationMs: 15,
      },
    ]);
  });

  const failed = { last_error: "boom" };
  const snoozed = { ...failed, attempts: "2", deferred: "1", history_next: "1" };

  it.each<[string, Record<string, string>, Partial<Record<keyof JobSummary, unknown>>]>([
    ["pending", { attempts: "0" }, { attempt: 0 }],
    ["pending", { attempts: "3", retried_after: "3" }, { attempt: 0 }],
    ["active", { attempts: "6", stalled: "1", deferred: "2" }, { attempt: 3 }],
    ["pending", { stalled: "1" }, { attempt: 1 }],
    ["awaiting_children", { attempts: "3", deferred: "1" }, { attempt: 3 }],
    ["scheduled", { attempts: "3", deferred: "1", steps: "3" }, { attempt: 3, isSuspended: true }],
    ["scheduled", { attempts: "3", deferred: "1", steps: "2" }, { attempt: 2, isSuspended: undefined }],
    ["scheduled", { attempts: "3", limiter: "3 api" }, { attempt: 4, limiter: "api", dueAt: undefined }],
    ["scheduled", { attempts: "3", limiter: "2 api" }, { attempt: 3, limiter: undefined, dueAt: NOW }],
    ["active", { limiter: "1 api", steps: "1" }, { attempt: 1, limiter: undefined, isSuspended: undefined }],
    ["pending", failed, { isRetrying: true }],
    ["active", failed, { isRetrying: false }],
    ["scheduled", { ...failed, steps: "1" }, { isRetrying: false }],
    ["scheduled", { ...snoozed, "history:0": '{"attempt":1,"error":"boom"}' }, { isRetrying: false }],
    ["scheduled", { ...snoozed, "history:0": '{"attempt":2,"error":"boom"}' }, { isRetrying: true }],
    ["scheduled", snoozed, { isRetrying: true }],
    ["scheduled", { ...failed, opts: '{"called":1}' }, { isRetrying: true }],
    [
      "scheduled",
      { blocked: JSON.stringify(BLOCKED) },
      { isRetrying: true, error: "Error: down", waitKind: undefined },
    ],
    ["scheduled", { blocked: JSON.stringify({ ...BLOCKED, stopped: "expired" }) }, { isRetrying: false }],
    ["active", { blocked: JSON.stringify(BLOCKED) }, { isRetrying: false }],
    ["scheduled", { blocked: "{" }, { blocked: undefined }],
    ["scheduled", { blocked: "{}" }, { blocked: undefined }],
    ["dead", { withdrawn: "" }, { isCancelled: true }],
    ["pending", { withdrawn: "" }, { isCancelled: undefined }],
    ["active", { withdrawn: "", clean_up: "running" }, { isCancelled: true, cleanUp: "running" }],
  ])("of a %s job with %j has %j", async (state, fields, expected) => {
    const { queue, put } = setup();
    await put(state, NOW, fields);
    const [job] = (await queue.searchJobs({})).jobs;
    expect(Object.keys(expected).map((field) => job![field as keyof JobSummary])).toEqual(Object.values(expected));
  });
});

describe("a search", () => {
  it.each<[JobFilter, string]>([
    [{}, "abcde"],
    [{ state: ["dead", "pending", "dead"] }, "ea"],
    [{ error: "TIMED out" }, "be"],
    [{ retrying: true }, "b"],
    [{ retrying: false }, "acde"],
    [{ payload: "ADA" }, "a"],
    [{ blocked: true }, "c"],
    [{ blocked: false }, "abde"],
    [{ cleanUp: "done" }, "e"],
    [{ cleanUp: "failed" }, ""],
    [{ waitKind: "delay" }, "b"],
    [{ waitKind: "permit", state: "dead" }, ""],
    [{ waitsFor: "api" }, "d"],
    [{ lane: "acme" }, "b"],
    [{ since: NOW + 5 }, "e"],
    [{ since: new Date(NOW + 6) }, ""],
    [{ until: NOW + 4 }, "abcd"],
    [{ since: NOW, until: new Date(NOW + 5) }, "abcde"],
  ])("for %j finds %j", async (filter, expected) => {
    const { put, names } = setup();
    await put("pending", 0, { name: "a", payload: '{"to":"Ada"}' });
    await put("scheduled", NOW, { name: "b", last_error: "Timed out", group: "acme" });
    await put("scheduled", NOW, { name: "c", blocked: JSON.stringify({ reason: "step", message: "no" }) });
    await put("scheduled", NOW, { name: "d", limiter: "1 api" });
    await put("dead", NOW, { name: "e", last_error: "x\ntimed out", clean_up: "done", finished_at: `${NOW + 5}` });
    expect(await names(filter)).toBe(expected);
  });

  it.each([
    [{ name: 7 }, {}],
    [{ blocked: "yes" }, {}],
    [{ retrying: 1 }, {}],
    [{ cleanUp: "over" }, {}],
    [{ waitKind: "child" }, {}],
    [{ since: NOW / 1000 }, {}],
    [{ until: "today" }, {}],
    [{ until: new Date(Number.NaN) }, {}],
    ...[{ limit: 0 }, { limit: 1001 }, { budget: 0 }, { budget: 100_001 }, { from: "middle" }].map((bad) => [{}, bad]),
    ...["", "lost{}", " dead{}", "pending{%}", "pending{%7B}"].map((cursor) => [{}, { cursor }]),
  ] as [object, object][])("rejects %j with %j", async (filter, options) => {
    const [option] = Object.keys({ ...filter, ...options });
    await expect(setup().queue.searchJobs(filter, options)).rejects.toMatchObject({
      code: "invalid_option",
      details: { option },
    });
  });

  it.each([
    [{ limit: 2 }, ["ab", "cd", "ef", "g"]],
    [{ limit: 2, from: "last" }, ["cb", "ae", "df", "g"]],
    [{ budget: 2 }, ["ab", "c", "de", "f", "g", ""]],
  ] as const)("with %j pages through states and lanes", async (options, expected) => {
    const { queue, put } = setup();
    for (const name of "abc") await queue.add(name, {});
    await queue.add("f", {}, { lane: "é z" });
    for (const name of "de") await queue.add(name, {}, { lane: "a" });
    await put("dead", 1, { name: "g" });
    const pages: string[] = [];
    let cursor: string | undefined;
    do {
      const page = await queue.searchJobs({ state: ["pending", "dead"] }, { ...options, cursor });
      pages.push(page.jobs.map(({ name }) => name).join(""));
      cursor = page.cursor;
    } while (cursor !== undefined);
    expect(pages.join("")).toBe(expected.join(""));
    expect(pages.slice(0, 1)).toEqual(expected.slice(0, 1));
  });

  it("charges its budget for each 16 KiB of payload", async () => {
    const { queue, put } = setup();
    await put("dead", 1, { payload: "x".repeat(3 * 16_384 - 1) });
    expect(await queue.searchJobs({ state: "dead", payload: "y" })).toEqual({ jobs: [], scanned: 3 });
  });

  it("of the retry index pages from the latest retry, past outdated entries", async () => {
    const { source, store, put } = setup();
    const ids: string[] = [];
    for (const state of ["scheduled", "pending", "active", "scheduled"]) {
      ids.push(await put(state, NOW, { last_error: "boom" }));
      await store.put("gindex:retries", NOW + ids.length, ids.at(-1)!);
    }
    const first = await searchRetryIndex(source, {}, { limit: 2 });
    const second = await searchRetryIndex(source, {}, { limit: 1, cursor: first.cursor });
    const one = await searchRetryIndex(source, { id: ids[1] }, { limit: 2 });
    expect([first, second, one].map(({ jobs }) => jobs.map(({ id }) => ids.indexOf(id)))).toEqual([[3, 1], [0], [1]]);
    expect(second.cursor).toBeUndefined();
  });
});

it("counts scheduled jobs by what they wait for, up to a limit", async () => {
  const { source, store, put } = setup();
  await put("scheduled", 1);
  await put("scheduled", 2, { steps: "1" });
  await put("scheduled", 3, { limiter: "1 api" });
  await put("scheduled", 4, { blocked: JSON.stringify(BLOCKED) });
  await store.run("SET", `job:${await put("scheduled", 5, { steps: "1" })}:dependencies`, "1");
  await store.run("HSET", `job:${await put("scheduled", PARKED_AT, { steps: "1" })}:steps`, "awaits", "1");
  await put("scheduled", PARKED_AT);
  expect(await countWaits(source, 8)).toEqual({
    delay: 2,
    permit: 1,
    blocked: 1,
    job: 2,
    message: 1,
    isPartial: false,
  });
  expect(await countWaits(source, 3)).toEqual({ delay: 2, permit: 1, blocked: 0, job: 0, message: 0, isPartial: true });
});

it.each([
  ["pending", "Error: boom", ["Its next attempt is due", "Its last error: Error: boom"], {}],
  [
    "scheduled",
    'Error: boom\n    code: "E1"',
    [`Its next attempt is at ${AT}`, "Its last error: Error: boom (E1)"],
    { nextAttemptAt: NOW },
  ],
  ["active", 'Error: E1 happened\n    code: "E1"', ["Its last error: Error: E1 happened"], {}],
])("a timeout names the last error of a %s job", async (state, error, sentences, details) => {
  const { engine, put } = setup();
  const id = await put(state, NOW, { last_error: error });
  const isWaiting = state !== "active";
  expect(await new UnfinishedJobs(engine, "q").causeOf(id)).toStrictEqual({
    sentences: [...(isWaiting ? ['No live worker is registered for the queue "q"'] : []), ...sentences],
    details: { lastError: error.split("\n")[0], ...details, ...(isWaiting && { reason: "no-worker" }) },
  });
});

describe("a bulk action", () => {
  it.each([
    ["retryJobs", { state: "pending" }, {}, "state"],
    ["promoteJobs", { state: ["scheduled", "dead"] }, {}, "state"],
    ["removeJobs", {}, {}, "state"],
    ["removeJobs", { state: "active" }, {}, "state"],
    ["removeJobs", { state: "dead" }, { limit: 0 }, "limit"],
    ["removeJobs", { state: "dead" }, { dryRun: "no" }, "dryRun"],
    ["removeJobs", { state: "dead" }, { suspended: 1 }, "suspended"],
    ["removeJobs", { state: "dead", name: null }, {}, "name"],
    ["cancelJobs", {}, {}, "filter"],
    ["cancelJobs", { state: ["pending", "dead"] }, {}, "state"],
    ["cancelJobs", { state: undefined }, {}, "state"],
    ["cancelJobs", { name: "a" }, { limit: 0 }, "limit"],
    ["cancelJobs", { name: "a" }, { dryRun: "no" }, "dryRun"],
  ] as const)("%s rejects %j with %j", async (action, filter, options, option) => {
    await expect(setup().queue[action](filter as never, options as never)).rejects.toMatchObject({
      code: "invalid_option",
      details: { option },
    });
  });

  it.each([
    ["retryJobs", "dead"],
    ["promoteJobs", "scheduled"],
    ["removeJobs", "scheduled"],
    ["cancelJobs", "scheduled"],
  ] as const)("%s changes nothing in a dry run, and only the first matches under a limit", async (action, state) => {
    const { queue, put, names } = setup();
    for (const name of "abaa") await put(state, NOW + 1, { name });
    const filter = { state, name: "a" };
    expect(await queue[action](filter, { dryRun: true })).toBe(3);
    expect([await queue[action](filter, { dryRun: true, limit: 2 }), await names({ state })]).toEqual([2, "abaa"]);
    const progress: number[] = [];
    expect(await queue[action](filter, { limit: 2, onProgress: (done) => void progress.push(done) })).toBe(2);
    expect([progress.at(-1), [...(await names({ state }))].sort().join("")]).toEqual([2, "ab"]);
  });

  it.each(["promoteJobs", "removeJobs"] as const)("%s takes a sleeping workflow only on request", async (action) => {
    const { queue, put } = setup();
    const id = await put("scheduled", NOW + 1, { steps: "1" });
    const count = (filter: JobFilter, suspended?: boolean) =>
      queue[action]({ state: "scheduled", ...filter }, { dryRun: true, suspended });
    expect([await count({}), await count({}, true), await count({ id }), await count({ id }, false)]).toEqual([
      0, 1, 1, 0,
    ]);
  });

  it("removes a lane's last jobs first, and makes up for a locked one under a limit", async () => {
    const { queue, store, names } = setup();
    const [locked] = await queue.addBulk([..."abcd"].map((name) => ({ name, data: 1, opts: { lane: "acme" } })));
    await store.run("SET", `job:${locked!.id}:lock`, "1");
    expect(await queue.removeJobs({ state: "pending" }, { dryRun: true })).toBe(4);
    expect([await queue.removeJobs({ state: "pending" }, { limit: 2 }), await names()]).toEqual([2, "ad"]);
  });

  it("marks dead matches as cancelled once, and only in the call that reaches the last match", async () => {
    const { source, store, put } = setup();
    const dead = await put("dead", 1, { name: "a" });
    for (const state of ["pending", "pending", "completed"]) await put(state, 0, { name: "a" });
    const cancel = (options: object) => cancelJobs(source, { name: "a" }, { reason: "why", ...options });
    expect(await cancel({ limit: 1, dryRun: true })).toEqual({ cancelled: 1, marked: 0 });
    expect(await cancel({ limit: 2, dryRun: true })).toEqual({ cancelled: 2, marked: 1 });
    expect(await cancel({ limit: 1 })).toEqual({ cancelled: 1, marked: 0 });
    expect(await store.run("HGET", `job:${dead}`, "withdrawn")).toBeNull();
    expect(await cancel({ limit: 1 })).toEqual({ cancelled: 1, marked: 1 });
    expect(await store.run("HGET", `job:${dead}`, "withdrawn")).toBe("why");
    expect(await cancel({})).toEqual({ cancelled: 0, marked: 0 });
  });

  it.each<[string, string, (queue: QueueCore) => Promise<number>]>([
    ["drain", "cdef", (queue) => queue.drain({ lanes: false })],
    ["drain of delayed jobs", "cd", (queue) => queue.drain({ scheduled: true, lanes: false })],
    ["drain of lanes", "f", (queue) => queue.drain({ lanes: true })],
    ["clean", "cdef", (queue) => queue.clean({ state: "pending", lanes: false })],
    ["clean by age", "abcdef", (queue) => queue.clean({ state: "pending", olderThan: "1ms", lanes: false })],
  ])("%s treats a job name's lane as no lane, and a delay in an ordered lane as a delay", async (_, left, act) => {
    const { queue, names } = setup();
    await queue.setLimits({ names: { b: { max: 5, duration: "1h" } } });
    await queue.lane("ordered").ordered(true);
    const options = [{}, {}, { lane: "acme" }, { lane: "ordered" }, { lane: "ordered", delay: 9 }, { delay: 9 }];
    for (const [at, opts] of options.entries()) await queue.add("abcdef"[at]!, {}, opts);
    expect([await act(queue), await names()]).toEqual([6 - left.length, left]);
  });
});
