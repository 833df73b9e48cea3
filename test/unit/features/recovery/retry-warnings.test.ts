/** A retry, and its dry run, warn of exactly what it repeats or loses. */

import { expect, it } from "vitest";
import { type Code, child, loggedWorld } from "../steps/logged-world.ts";
import { failing } from "../steps/step-world.ts";
import { asUndoneEarlier } from "../steps/undone-earlier.ts";

const charge: Code = (step, work) => step.run("charge", work("charge"), { undo: work("refund") });
const pay: Code = (step, work) => step.run("pay", work("pay"));
const ship: Code = (step, work) => step.run("ship", work("ship"));
const sign: Code = (step) => step.wait("sign");
const nap: Code = (step) => step.sleep("nap", 1);
const repay: Code = (step, work) => step.run("repay", work("repay"));
const calls =
  (name: string): Code =>
  (step) =>
    step.call(name, child(name));
const requires =
  (name: string): Code =>
  (_step, _work, { children }) =>
    children.run({ part: child(name) });
const inTurn =
  (...parts: Code[]): Code =>
  async (...tools) => {
    for (const part of parts) await part(...tools);
  };
/** Catches the failure of `ship`, reacts, and throws it again. */
const shipOr =
  (react: Code): Code =>
  async (...tools) => {
    try {
      await ship(...tools);
    } catch (error) {
      await react(...tools);
      throw error;
    }
  };
const givesUp: Code = (step, work) => step.run("ship", work("ship")).catch(() => step.wait("sign").then(failing("no")));

async function dead(flow: Code) {
  const site = loggedWorld({
    flow,
    undone: inTurn(charge, ship),
    middle: calls("undone"),
    signed: inTurn(charge, sign, ship),
    signedLate: shipOr(sign),
    recalls: inTurn(charge, calls("ship")),
    repaid: inTurn(pay, shipOr(repay)),
  });
  const id = await site.run();
  for (const job of (await site.queue.searchJobs({})).jobs)
    if (job.steps?.[0]?.name === "sign") await site.settled(site.queue.send(job.id, "sign"));
  await site.worker.close();
  await asUndoneEarlier(site.world);
  return { ...site, id };
}

it.each<[string, Code, { messages?: "discard" | "redeliver"; fromStep?: string }, string[]]>([
  ["a plain failure", inTurn(pay, sign, ship), {}, []],
  ["a message before the undone step", inTurn(sign, charge, ship), {}, ["repeats_undone"]],
  ["a message after the undone step", inTurn(charge, sign, ship), {}, ["repeats_undone", "discards_messages"]],
  ["a message after the undone step", inTurn(charge, sign, ship), { messages: "discard" }, ["repeats_undone"]],
  ["a rollback that stays", inTurn(charge, (step) => step.rollback("back"), ship), {}, []],
  ["a repaid function", inTurn(pay, shipOr(repay)), {}, ["keeps_reversed"]],
  ["a repaid function", inTurn(pay, shipOr(repay)), { fromStep: "ship" }, ["repeats_completed"]],
  ["a repaid call", inTurn(calls("pay"), shipOr(repay)), {}, ["keeps_reversed"]],
  ["a repayment by children", inTurn(pay, shipOr(requires("repay"))), {}, ["keeps_reversed"]],
  ["a reaction without earlier work", inTurn(nap, shipOr(repay)), {}, []],
  ["a reaction that does no work", inTurn(pay, shipOr(nap)), {}, []],
  ["a reaction after work that was undone", inTurn(charge, shipOr(repay)), {}, ["repeats_undone", "repeats_completed"]],
  ["a message before a rethrow", shipOr(sign), {}, ["risks_messages"]],
  ["a message before a rethrow", shipOr(sign), { messages: "redeliver" }, []],
  ["a message before a rethrow", shipOr(sign), { messages: "discard" }, []],
  ["a message before the handler's own error", givesUp, {}, ["risks_messages"]],
  ["a call that keeps its child", calls("ship"), {}, []],
  ["a redone call", calls("ship"), { fromStep: "ship", messages: "redeliver" }, ["restarts_children"]],
  ["a redone call", calls("ship"), { fromStep: "ship", messages: "discard" }, []],
  ["an undone grandchild", calls("middle"), {}, ["repeats_undone"]],
  ["a repaid child", calls("repaid"), {}, ["keeps_reversed"]],
  ["a child that loses a message", calls("signed"), {}, ["repeats_undone", "restarts_children"]],
  ["a child that may lose a message", calls("signedLate"), {}, ["restarts_children"]],
  ["a child that redoes a call", calls("recalls"), {}, ["repeats_undone", "restarts_children"]],
])("the warnings for %s (%#)", async (_, flow, options, kinds) => {
  const { queue, id, consequences } = await dead(flow);
  expect([await queue.retry(id, options), consequences()]).toEqual(["ok", kinds]);
});

it.each([
  ["called", calls],
  ["required", requires],
])("a dry run names the %s child that repeats undone steps", async (_, adds) => {
  const { queue, id, warned } = await dead(adds("undone"));
  const { jobs } = await queue.searchJobs({ name: "undone" });
  expect([await queue.retryJobs({ name: "flow" }, { dryRun: true }), await queue.getState(id)]).toEqual([1, "dead"]);
  expect(warned("repeats steps")).toMatchObject([{ ids: [jobs[0]!.id] }]);
});

it("does not warn of a child that has already been retried", async () => {
  const { queue, consequences } = await dead(calls("signed"));
  const { jobs } = await queue.searchJobs({ name: "signed" });
  await queue.retry(jobs[0]!.id, { messages: "redeliver" });
  expect([await queue.retryJobs({}), consequences()]).toEqual([1, ["repeats_undone", "parent_stays_dead"]]);
});

it("a retry that is refused warns of nothing", async () => {
  const { queue, id, consequences } = await dead(inTurn(charge, sign, ship));
  expect([await queue.retry(id, "completed"), consequences()]).toEqual(["not_completed", []]);
});

it("rerunning a completed job warns of its messages", async () => {
  const { queue, id, consequences } = await dead(sign);
  expect([await queue.retry(id, "completed"), consequences()]).toEqual(["ok", ["discards_messages"]]);
});

it("retryFlow redelivers a child's message", async () => {
  const { queue, id, down, start, settled } = await dead(requires("signed"));
  down.clear();
  start();
  await settled(queue.retryFlow(id, { messages: "redeliver" }));
  expect(await queue.getState(id)).toBe("completed");
});

it.each([
  [[], []],
  [["read"], []],
  [["send"], ["skips_unread"]],
  [["read", "send"], ["skips_unread"]],
  [["read", "ask"], ["skips_unread"]],
])("skipping a job with the unread messages %j warns of %j", async (kinds, expected) => {
  const { queue, run, settled, consequences } = loggedWorld({ flow: sign });
  const id = await run();
  for (const kind of kinds) {
    if (kind === "send") await queue.send(id, "other");
    else void queue.ask(id, "other", 1, { readOnly: kind === "read" }).catch(() => {});
  }
  await settled(queue.getState(id));
  await settled(queue.cancel(id));
  expect([await queue.retryJobs({}), consequences()]).toEqual([0, expected]);
});
