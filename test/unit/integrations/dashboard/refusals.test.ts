/** What the dashboard refuses, in which words, and what its log keeps of that. */

/* oxlint-disable typescript/no-unsafe-assignment, typescript/no-unsafe-member-access -- responses are untyped JSON */

import { describe, expect, it } from "vitest";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { pageOf } from "./page-of.ts";

async function setup(options: Parameters<typeof pageOf>[2] = {}) {
  const world = openWorld();
  const queue = world.queue("q");
  const job = await queue.add("mail", { to: "first", card: "1" }, { delay: "1h" });
  const page = pageOf(world, "q", { queues: ["q"], ...options });
  const send = (...parts: string[]) => world.connection.command(parts);
  return {
    ...page,
    queue,
    job,
    send,
    lastEntry: async () => (await page.get("activity", { queue: undefined }))[0] as object,
  };
}

describe("a refused form", () => {
  it.each([
    [{ name: "   " }, "Name: Enter a name."],
    [{ name: undefined }, "Name: This is required."],
    [{ attempts: -1 }, "Attempts: Enter 0 or more."],
    [{ attempts: 1.5 }, "Attempts: Enter a whole number."],
    [{ attempts: 1e30 }, "Attempts: This number is too large."],
    [{ attempts: null }, "Attempts: Enter a number."],
    [{ lane: "x".repeat(5000) }, "Lane: It can have at most 4,096 characters."],
  ])("says what to enter, and so does the log (%#)", async (input, message) => {
    const { post, lastEntry } = await setup();
    expect(await post("addJob", { name: "mail", payload: "{}", ...input })).toMatchObject({ message });
    expect(await lastEntry()).toMatchObject({ outcome: "invalid_option", message });
  });

  it.each([
    ["addJob", { name: "mail", payload: "{}", priority: -5 }],
    ["setLane", { lane: "a{b}", weight: 2 }],
  ])("has the library's reason in the log: %s", async (action, input) => {
    const { post, lastEntry } = await setup();
    const { code, message } = await post(action, input);
    expect(code).toMatch(/^invalid_/);
    expect(await lastEntry()).toMatchObject({ outcome: code, message });
  });

  it("leaves nothing of a payload in the log", async () => {
    const { post, lastEntry } = await setup();
    expect((await post("addJob", { name: "mail", payload: "secret" })).message).toContain("secret");
    expect(JSON.stringify(await lastEntry())).toMatch(/^(?!.*secret).*The payload was not accepted/);
  });
});

it("logs a repair as incomplete while problems remain", async () => {
  const { post, send, lastEntry } = await setup();
  await send("SET", "emq:{q}:stray", "1");
  await post("repair", { destroy: [] });
  expect(await lastEntry()).toMatchObject({ outcome: "queue_unsound", applied: expect.stringContaining("remain") });
  await post("repair", { destroy: ["emq:{q}:stray"] });
  expect(await lastEntry()).toMatchObject({ outcome: "ok" });
});

describe("an action after a change of the shown payload", () => {
  it.each([
    { change: "promote", redact: false, data: { to: "other", card: "1" }, code: "state" },
    { change: "promote", redact: ["card"], data: { to: "other", card: "1" }, code: "state" },
    // A refusal would show that a hidden value has changed.
    { change: "promote", redact: ["card"], data: { to: "first", card: "2" }, code: undefined },
    { change: "remove", redact: false, data: { to: "other", card: "1" }, code: undefined },
  ])("$change with redact $redact and $data has the code $code", async ({ change, redact, data, code }) => {
    const { get, post, job } = await setup({ redact });
    const { id } = job;
    const seen = { ...(await get("job", { id })).seen, ...(await get("content", { id, field: "payload" })).shown };
    await job.updateData(data);
    expect((await post("changeJob", { id, change, intent: { id: "request-1", seen } })).code).toBe(code);
  });
});

it.each(['{"pattern":"0 9 * * *","tz":"Mars/Base"}', '{"pattern":5}', '{"every":"x"}', "{oops", "null"])(
  "marks, reports and removes a scheduler with the rule %s",
  async (rule) => {
    const { get, post, queue, send } = await setup();
    for (const id of ["bad", "good"]) await queue.upsertJobScheduler(id, { pattern: "0 9 * * *" });
    await send("HSET", "emq:{q}:cron:bad", "rule", rule);
    const [bad, good] = (await get("schedulers")).rows;
    expect([typeof bad.problem, typeof good.problem]).toEqual(["string", "undefined"]);
    const { findings } = await post("repair", { destroy: ["emq:{q}:cron bad"] });
    expect(findings).toMatchObject([{ code: "repeat-rule", member: "bad", outcome: "left" }]);
    await post("changeScheduler", { id: "bad", change: "remove", intent: { id: "request-1", seen: bad.seen } });
    expect((await get("schedulers")).rows).toMatchObject([{ id: "good" }]);
  },
);
