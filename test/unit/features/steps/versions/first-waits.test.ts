/** A job by name is a plain job until its first step, so it may have waited for children by then. */

import { expect, it } from "vitest";
import { codeOf } from "../../../../support/errors.ts";
import { child, type Flow, type Tools, tracedFlow } from "../traced-flow.ts";

const pack = ({ children }: Tools, name = "pack") => children.run({ [name]: child(name, 10) });

/** Adds a child, and waits without naming it. */
async function addAndWait({ children }: Tools, name: string): Promise<void> {
  await children.add({ [name]: child(name, 10) });
  await children.wait();
}

async function effectsOf(flow: Flow) {
  const t = await tracedFlow(flow, { version: 0 });
  t.serveChildren();
  const trace = await t.traceAfter(10_000);
  return { state: (await t.stored()).state, effects: trace.replaceAll(/@\d+/g, "") };
}

it.each<[string, Flow, string]>([
  ["children.run", pack, "pack"],
  ["children.wait", (tools) => addAndWait(tools, "pack"), "pack"],
  ["two in turn", (tools) => pack(tools).then(() => pack(tools, "seal")), "pack seal"],
  ["two at once", (tools) => Promise.all([pack(tools), pack(tools, "seal")]), "pack seal"],
])("a replay matches the wait before the first step: %s", async (_, first, before) => {
  const outcome = await effectsOf(async (tools) => {
    await first(tools);
    await tools.act("label");
    await addAndWait(tools, "load");
    await tools.step.sleep("rest", 10);
    await tools.act("ship");
  });
  expect(outcome).toEqual({ state: "completed", effects: `${before} label load ship` });
});

it("a wait that has timed out does so in every replay", async () => {
  const outcome = await effectsOf(async ({ children, step, act }) => {
    await children.run({ pack: child("pack", 100) }, { timeout: 20 }).catch((error: unknown) => {
      if (codeOf(error) !== "children_timeout") throw error;
      return act("remind");
    });
    await step.sleep("rest", 200);
    await act("ship");
  });
  expect(outcome).toEqual({ state: "completed", effects: "remind pack ship" });
});

it("a wait that a deploy has added before the first step blocks the job", async () => {
  const order: Flow = ({ act, step }) => act("charge").then(() => step.wait("paid"));
  const t = await tracedFlow(order, { version: 0 });
  await t.deploy((tools) => pack(tools).then(() => order(tools)));
  await t.send("paid");
  expect((await t.stored()).blocked).toMatchObject({ expected: "charge" });
});

it("a replay for undos passes the wait", async () => {
  const t = await tracedFlow(
    async (tools) => {
      await pack(tools);
      await tools.act("charge", "refund");
      await tools.step.wait("paid");
    },
    { version: 0 },
  );
  t.serveChildren();
  await t.pass(20);
  await t.queue.cancel(t.id, "stop", { force: true });
  await t.queue.retry(t.id, { cleanUp: true });
  expect(await t.traceAfter(0)).toBe("pack@10 charge@10 refund@20");
});
