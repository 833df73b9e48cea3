/** An action applies once, and only to what its page saw. The browser tests do the same through every button. */

import { describe, expect, it } from "vitest";
import { isTransient } from "../../../../src/features/admin/transfer/queue-reader.ts";
import { EchoMQError, type Handler } from "../../../../src/index.ts";
import { ACTIONS } from "../../../../src/integrations/dashboard/api/endpoints.ts";
import type { Facts } from "../../../../src/integrations/dashboard/facts.ts";
import { SCENES } from "../../../project/browser/dashboard/action-scenes.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { actionFixture } from "./action-fixture.ts";

const refused = (text: string) => ({ code: "state", message: expect.stringContaining(text) as unknown });

it("has a browser scene for every action of the server", () => {
  const played = Object.entries(SCENES).filter(([, scenes]) => Object.keys(scenes).length > 0);
  expect(played.map(([action]) => action).sort()).toEqual(Object.keys(ACTIONS).sort());
});

describe("a repeated request", () => {
  const JOB = { name: "mail", payload: "{}", delay: "7d" };

  it("gets the first reply from any process for a day, and leaves only keys that expire", async () => {
    const { post, other, intent, queue, world, log, connection } = actionFixture();
    const request = { ...JOB, ...intent() };
    const reply = (await post("addJob", request)) as object;
    await world.clock.advance("23h");
    expect(await other.post("addJob", request)).toEqual({ ...reply, isReplay: true });
    expect((await queue.getOverview()).counts.scheduled).toBe(1);
    expect(log.map(({ outcome }) => outcome)).toEqual(["ok", "replayed"]);
    expect((await queue.doctor()).findings).toEqual([]);
    expect(isTransient("action:request-1")).toBe(true);
    expect(await connection.command(["PTTL", "emq:{q}:action:request-1"])).toBeLessThanOrEqual(3_600_000);
  });

  it("waits for the first one if that is still running", async () => {
    const { post, other, intent, queue, world } = actionFixture();
    const request = { ...JOB, ...intent() };
    const replies = [post("addJob", request), other.post("addJob", request)];
    await Promise.race(replies);
    await world.clock.advance("1s");
    expect(await Promise.all(replies)).toContainEqual(expect.objectContaining({ isReplay: true }));
    expect((await queue.getOverview()).counts.scheduled).toBe(1);
  });

  it.each([
    ["timeout", refused("may have been applied"), 0],
    ["disconnected", refused("may have been applied"), 0],
    ["not_durable", refused("may have been applied"), 0],
    ["overloaded", { id: expect.any(String) as unknown }, 1],
  ] as const)("after %s is applied only if the first surely was not", async (code, reply, count) => {
    const { post, intent, queue, world, connection } = actionFixture();
    const request = { ...JOB, ...intent() };
    const restore = failCalls(connection, "act", {
      error: new EchoMQError(code, "No"),
      only: (name) => name === "ADMIT",
    });
    const message = count === 0 ? "The change may have been applied. No" : "No";
    expect(await post("addJob", request)).toMatchObject({ code, message });
    restore();
    const repeated = post("addJob", request);
    await world.drain();
    await world.clock.advance("3s");
    expect(await repeated).toEqual(reply);
    expect((await queue.getOverview()).counts.scheduled).toBe(count);
  });
});

describe("two operators", () => {
  it.each([
    ["has room", false],
    ["is full", true],
  ])("rerun an order once if the server %s", async (_, isFull) => {
    const { post, other, intent, see, started, world, connection } = actionFixture(async (_job, { step }) => {
      await step.run("charge", () => void charges++);
    });
    let charges = 0;
    const { id } = await started();
    const only = ([name]: readonly string[]) => isFull && name === "SET";
    failCalls(connection, "command", { error: new EchoMQError("out_of_memory", "OOM"), only });
    const [seen, input] = [await see(id), { id, step: "charge", state: "completed" }];
    expect(await post("retryFromStep", { ...input, ...intent(seen) })).toEqual({});
    await world.drain();
    expect(await other.post("retryFromStep", { ...input, ...intent(seen) })).toEqual(refused("has been retried"));
    await world.drain();
    expect(charges).toBe(2);
  });

  it("take turns if they confirm at the same time", async () => {
    const { post, other, intent, see, started, world, queue } = actionFixture();
    const { id } = await started();
    const [seen, input] = [await see(id), { id, name: "approve" }];
    const replies = [post, other.post].map((send) => send("sendMessage", { ...input, ...intent(seen) }));
    await Promise.race(replies);
    await world.clock.advance("1s");
    expect(await Promise.all(replies)).toEqual(expect.arrayContaining([{}, refused("its wait has changed")]));
    expect(await queue.getState(id)).toBe("scheduled");
  });

  it("approve one payment if no worker has read the first approval yet", async () => {
    const { post, other, intent, see, started, world, queue } = actionFixture();
    const { id } = await started();
    const [seen, input] = [await see(id), { id, name: "approve" }];
    await queue.pause();
    await post("sendMessage", { ...input, ...intent(seen) });
    expect(await other.post("sendMessage", { ...input, ...intent(seen) })).toEqual(refused("has received a message"));
    await queue.resume();
    await world.drain();
    expect(await queue.getState(id)).toBe("scheduled");
  });

  it("do not override each other's cancellation of a dead job", async () => {
    const { post, intent, see, queue, finished } = actionFixture(() => Promise.reject(new Error("no")));
    const { id } = await finished(await queue.add("mail", {}, { attempts: 1 }), "dead");
    const seen = await see(id);
    await queue.cancel(id);
    expect(await post("changeJob", { id, change: "retry", ...intent(seen) })).toEqual(refused("has been cancelled"));
  });
});

describe("a worker that gets in between the comparison and the write", () => {
  it("does not turn a cancellation with a refund into one without", async () => {
    const { post, intent, see, started, ledger, approve, beforeWrite, queue } = actionFixture();
    const { id } = await started();
    const seen = await see(id, "cancelPreview");
    beforeWrite(() => approve(id));
    expect(await post("changeJob", { id, change: "cancel", ...intent(seen) })).toEqual(refused("other undos"));
    expect([ledger, await queue.getState(id)]).toEqual([["charge", "ship"], "scheduled"]);
  });

  it("does not pass a message on to a later wait", async () => {
    const { post, intent, see, started, approve, beforeWrite, queue, world } = actionFixture();
    const { id } = await started();
    const seen = await see(id);
    beforeWrite(() => approve(id));
    expect(await post("sendMessage", { id, name: "approve", ...intent(seen) })).toEqual(
      refused("its wait has changed"),
    );
    await world.drain();
    expect(await queue.getState(id)).toBe("scheduled");
  });

  it.each([
    ["changeJob", { change: "promote" }, "has run"],
    ["changeJob", { change: "remove" }, "has started its steps"],
    ["editJob", { payload: "1", retry: false }, "has started its steps"],
  ])("keeps its first step safe from %s %j", async (action, input, text) => {
    const { post, intent, see, queue, world, beforeWrite, states } = actionFixture((_, { step }) =>
      step.sleep("nap", "1d"),
    );
    const job = await queue.add("flow", {}, { delay: "1h" });
    const seen = await see(job.id, "content");
    beforeWrite(() => world.clock.advance("1h"));
    expect(await post(action, { id: job.id, ...input, ...intent(seen) })).toEqual(refused(text));
    await world.drain();
    expect([await states(job), (await queue.getJob(job.id))?.data]).toEqual([["nap waiting"], {}]);
  });

  it("is not aborted by a removal, which applies once the job waits again", async () => {
    let fail = (_: Error) => {};
    const { post, intent, see, queue, world, beforeWrite } = actionFixture(
      () => new Promise((_, reject) => (fail = reject)),
    );
    const { id } = await queue.add("mail", {}, { delay: "1h", attempts: 2, backoff: { type: "fixed", delay: "1h" } });
    const seen = await see(id);
    const remove = () => post("changeJob", { id, change: "remove", ...intent(seen) });
    beforeWrite(async () => {
      await world.clock.advance("1h");
      await world.waitForState(id, "active");
    });
    const first = await remove();
    fail(new Error("HTTP 503"));
    expect(first).toEqual(refused("is running now"));
    await world.drain();
    expect([await remove(), await queue.getState(id)]).toEqual([{}, "absent"]);
  });

  it("does not lose its next sleep", async () => {
    const { post, intent, see, started, world, beforeWrite, states } = actionFixture(async (_, { step }) => {
      await step.sleep("short", "1h");
      await step.sleep("long", "1d");
    });
    const job = await started();
    const seen = await see(job.id);
    const overtaken = Promise.withResolvers<void>();
    beforeWrite(() => world.clock.advance("1h").then(overtaken.resolve));
    const reply = post("endSleep", { id: job.id, step: "short", ...intent(seen) });
    await overtaken.promise;
    await world.clock.advance("1s");
    expect(await reply).toEqual(refused("no longer waiting"));
    await world.drain();
    expect(await states(job)).toEqual(["short completed", "long waiting"]);
  });

  it.each([1, 100])("is no obstacle if it changes no fact, up to %i times", async (times) => {
    const { post, intent, see, started, ledger, beforeWrite, queue, world } = actionFixture();
    const { id } = await started();
    const seen = await see(id, "cancelPreview");
    beforeWrite(() => queue.send(id, "note"), times);
    expect(await post("changeJob", { id, change: "cancel", ...intent(seen) })).toEqual({});
    await world.drain();
    expect(ledger).toEqual(["charge", "refund"]);
  });
});

it("keeps a payload that the application changes just before the write", async () => {
  const { post, intent, see, queue, beforeWrite } = actionFixture();
  const job = await queue.add("flow", 1, { delay: "1h" });
  const edit = async (seen: Facts) =>
    await post("editJob", { id: job.id, payload: "3", retry: false, ...intent(seen) });
  const seen = await see(job.id, "content");
  beforeWrite(() => job.updateData(2));
  expect([await edit(seen), (await queue.getJob(job.id))?.data]).toEqual([refused("payload has been changed"), 2]);
  expect([await edit(await see(job.id, "content")), (await queue.getJob(job.id))?.data]).toEqual([{}, 3]);
});

describe("cancelling a workflow that keeps working", () => {
  const billing: Handler = async (_, { step }) => {
    for (let customer = 1; ; customer += 1) {
      await step.run(`charge-${customer}`, () => {}, { undo() {} });
      if (customer === 4) await step.run("book", () => {}, { commit: true });
      if (customer === 6) await step.run("ship", () => {}, { undo() {} });
      await step.wait(`next-${customer}`, { for: "approve" });
    }
  };

  it.each([
    ["applies if it has only added undos like the listed ones", 1, 3, {}],
    ["is refused if it has added another kind of undo", 5, 6, refused("other undos")],
    ["is refused if a commit has covered the listed undos, although it has similar ones", 3, 5, refused("other undos")],
  ])("%s", async (_, shown, reached, reply) => {
    const { post, intent, see, started, approve } = actionFixture(billing);
    const { id } = await started();
    for (let turn = 1; turn < shown; turn += 1) await approve(id);
    const seen = await see(id, "cancelPreview");
    for (let turn = shown; turn < reached; turn += 1) await approve(id);
    expect(await post("changeJob", { id, change: "cancel", ...intent(seen) })).toEqual(reply);
  });
});

describe("the log", () => {
  it("has a stale, an invalid and an oversized request, and no payload", async () => {
    const { post, intent, started, log } = actionFixture();
    const { id } = await started();
    await post("changeJob", { id, change: "remove", ...intent({ phase: "dead" }) });
    await post("addJob", { name: "mail", payload: "{secret", lane: 1 });
    await post("addJob", { name: "mail", payload: "{secret" });
    await post("addJob", { name: "mail", payload: "secret".repeat(200_000) });
    expect(log).toMatchObject([
      { outcome: "state", message: "The job is waiting or running now. Your change was not applied." },
      { outcome: "invalid_option", action: "addJob", input: { queue: "q" } },
      { input: { payload: "[omitted]" } },
      { outcome: "payload_too_large" },
    ]);
    expect(JSON.stringify(log)).not.toContain("secret");
  });

  it("has the attempt of a read-only user", async () => {
    const { post, log } = actionFixture(undefined, { authorize: () => ({ user: "ada", readOnly: true }) });
    await post("changeQueue", { change: "pause" });
    expect(log).toMatchObject([{ user: "ada", outcome: "forbidden", input: { queue: "q", change: "pause" } }]);
  });
});
