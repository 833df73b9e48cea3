/** The checks that an action makes before it changes a job, and what it says afterwards. */

/* oxlint-disable typescript/no-unsafe-assignment, typescript/no-unsafe-member-access -- responses are untyped JSON */

import { describe, expect, it } from "vitest";
import { EchoMQError, type Handler, UnrecoverableError } from "../../../../src/index.ts";
import type { DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";
import { failing } from "../../features/steps/step-functions.ts";
import { pageOf } from "./page-of.ts";

const TIMEOUT = new EchoMQError("timeout", "The server did not reply.");
const PAUSED = { warnings: [expect.stringContaining('still paused: the queue "q"')] };

function setup(handler: Handler = failing("no"), options: Partial<DashboardOptions> = {}) {
  const site = stepWorld(handler, { worker: { attempts: 1 } });
  return { ...site, ...pageOf(site.world, "q", { queues: ["q"], ...options }) };
}

it.each(["1234567890123456789", "12345678901234567.89", "1e400"])("no form accepts the number %s", async (number) => {
  const { post, queue, started } = setup((_, { step }) => step.wait("go"));
  const { id } = await started();
  const payload = `{"account": ${number}}`;
  for (const [action, input] of Object.entries({
    addJob: { name: "pay" },
    editJob: { id, retry: false },
    sendMessage: { id, name: "go" },
    completeStep: { id, step: "go" },
  })) {
    expect(await post(action, { ...input, payload }), action).toEqual({
      code: "invalid_payload",
      message: expect.stringContaining(`write it as a string, "${number}"`),
    });
  }
  expect(await queue.getJobCounts("pending", "scheduled")).toMatchObject({ pending: 0, scheduled: 1 });
  expect((await queue.getJob(id))?.data).toEqual({});
});

it("a list of redacted fields hides progress that is a string", async () => {
  const { get, started } = setup((job) => job.updateProgress("card 4242"), { redact: ["card"] });
  const { id } = await started();
  expect(await get("progress", { id, field: "progress" })).toMatchObject({ preview: { text: "[redacted]" } });
});

describe("a bulk action", () => {
  it("counts the dead jobs that it cancels, which the list then marks", async () => {
    const { bulk, get, started } = setup();
    const ids = [(await started()).id, (await started()).id];
    expect(await bulk({ change: "cancel", ids })).toEqual({ count: 2 });
    expect((await get("jobs", { state: "dead" })).jobs).toMatchObject(ids.map(() => ({ activity: "cancelled" })));
    expect(await bulk({ change: "cancel", ids })).toEqual({ count: 0 });
  });

  it("says how many jobs it had cancelled before it failed", async () => {
    const { bulk, queue, world } = setup();
    await queue.addBulk(Array.from({ length: 101 }, () => ({ name: "flow", data: {}, opts: { delay: "1h" } })));
    let calls = 0;
    failCalls(world.connection, "act", { error: TIMEOUT, only: (name) => name === "BULK" && ++calls === 2 });
    expect((await bulk({ change: "cancel" })).message).toBe(
      "At least 100 jobs had been cancelled before this error. The server did not reply.",
    );
    expect(await queue.getJobCounts("scheduled")).toMatchObject({ scheduled: 1 });
  });

  it("says that the queue is paused", async () => {
    const { bulk, queue, started } = setup();
    await started();
    await queue.pause();
    expect(await bulk({ state: "dead", change: "retry" })).toMatchObject({ count: 1, ...PAUSED });
  });
});

describe("an action on a job says that its queue is paused:", () => {
  const handler: Handler = async (_, { step }) => {
    await step.run("charge", () => 1);
    await step.wait("go");
    throw new UnrecoverableError("no");
  };

  it.each([
    ["addJob", () => ({ name: "flow", payload: "{}" })],
    ["sendMessage", (id: string) => ({ id, name: "go" })],
    ["changeScheduler", () => ({ id: "nightly", change: "run" })],
  ])("%s", async (action, inputOf) => {
    const { post, queue, started } = setup(handler);
    const { id } = await started();
    await queue.upsertJobScheduler("nightly", { every: "1d" });
    await queue.pause();
    expect(await post(action, inputOf(id))).toMatchObject(PAUSED);
  });

  it.each([
    ["retryFromStep", { step: "charge", state: "dead" }],
    ["editJob", { payload: "{}", retry: true, fromStep: "charge" }],
  ])("%s", async (action, input) => {
    const { post, queue, started } = setup(handler);
    const { id } = await started();
    await queue.cancel(id, "stuck", { force: true });
    await queue.pause();
    expect(await post(action, { id, ...input })).toEqual(PAUSED);
  });
});

it("every retry of a cancelled job is previewed as overriding that", async () => {
  const { get, queue, started } = setup((_, { step }) => step.run("ship", failing("no")));
  const { id } = await started();
  await queue.cancel(id, "wrong address", { force: true });
  for (const input of [{}, { fromStep: "ship" }, { isFlow: true }])
    expect(await get("retryPreview", { id, ...input })).toContainEqual(
      expect.objectContaining({ kind: "overrides_cancel" }),
    );
});

it("every retry of a superseded job is previewed as that, and needs force", async () => {
  const { get, post, queue, started } = setup();
  const options = { deduplication: { id: "sku-7", replace: true } };
  const { id } = await started(options);
  await started({ ...options, delay: "1h" });
  for (const input of [{}, { isFlow: true }])
    expect(await get("retryPreview", { id, ...input })).toMatchObject([{ kind: "superseded" }]);
  const all = { state: "dead", change: "retry" };
  expect(await get("count", all)).toMatchObject({ count: 0, skipped: { superseded: 1 } });
  const { until } = await get("count", { state: "dead" });
  expect(await post("bulk", { ...all, until })).toMatchObject({ count: 0, skipped: { superseded: 1 } });
  const refusal = { code: "state", message: expect.stringContaining("Newer data") };
  expect(await post("changeJob", { id, change: "retry" })).toMatchObject(refusal);
  expect(await post("editJob", { id, payload: "7", retry: true })).toMatchObject(refusal);
  expect(await queue.getJob(id)).toMatchObject({ data: {}, state: "dead" });
  await post("changeJob", { id, change: "retry", force: true });
  expect(await queue.getState(id)).toBe("scheduled");
});

it("an edit whose retry fails says that the payload was saved, also in the log", async () => {
  const { get, post, queue, started, world } = setup();
  const { id } = await started();
  const end = failCalls(world.connection, "act", { error: TIMEOUT, only: (name) => /RETRY|FEDIT/.test(name) });
  const applied = "The payload was saved, and then the retry failed.";
  expect((await post("editJob", { id, payload: "7", retry: true })).message).toBe(`${applied} ${TIMEOUT.message}`);
  end();
  expect(await queue.getJob(id)).toMatchObject({ data: 7, state: "dead" });
  expect(await get("activity", { queue: undefined })).toMatchObject([{ outcome: "timeout", applied }]);
});

it("a message for a dead job is reported as kept, not as sent", async () => {
  const { post, started } = setup();
  const { id } = await started();
  expect(await post("sendMessage", { id, name: "go" })).toEqual({
    done: expect.stringContaining("kept for its retry"),
  });
});
