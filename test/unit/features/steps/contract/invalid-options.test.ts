/** Options are computed again in every replay, and can turn invalid after their step has started. */

import { describe, expect, it } from "vitest";
import { codeOf } from "../../../../support/errors.ts";
import { failing } from "../step-functions.ts";
import { child, type Flow, type Tools, tracedFlow } from "../traced-flow.ts";

/** The time left until 50 ms after the start. */
const left = ({ dateAt }: Tools, now: number) => dateAt(50).getTime() - now;

/** Runs `first` with an option that is valid only in the first 50 ms, and then waits for a message. */
async function order(first: (tools: Tools, leftMs: number) => unknown) {
  let now: number | undefined;
  const flow: Flow = async (tools) => {
    await first(tools, left(tools, now ?? tools.dateAt(0).getTime()));
    await tools.step.wait("paid");
    await tools.act("ship");
  };
  const t = await tracedFlow(flow);
  t.serveChildren();
  await t.pass(100);
  now = t.world.clock.now();
  return t;
}

const orInvalid = (ms: number) => (ms > 0 ? ms : Number.NaN);

it.each<[string, (tools: Tools, leftMs: number) => unknown]>([
  ["step.run", ({ step }, timeout) => step.run("first", () => {}, { timeout })],
  [
    "a failed step.run",
    ({ step }, timeout) => step.run("first", failing("no"), { timeout, attempts: 1 }).catch(() => {}),
  ],
  ["step.sleep", ({ step }, ms) => step.sleep("first", orInvalid(ms))],
  ["step.wait", ({ step }, ms) => step.wait("first", { timeout: orInvalid(ms) })],
  ["step.call", ({ step }, ms) => step.call("first", child("pack"), { deadline: orInvalid(ms) })],
  ["children.run", ({ children }, timeout) => children.run({ first: child("pack") }, { timeout })],
])("%s that has ended is replayed", async (_, first) => {
  const t = await order(first);
  await t.send("paid");
  expect([(await t.stored()).state, t.trace.at(-1)]).toEqual(["completed", "ship@100"]);
});

it.each([
  ["negative", (ms: number) => ms],
  ["a timestamp", (ms: number) => (ms > 0 ? ms : Date.UTC(2030, 0))],
])("a completed step whose timeout has become %s is still undone", async (_, timeoutOf) => {
  const t = await order(({ step, effect }, ms) =>
    step.run("charge", effect("charge"), { timeout: timeoutOf(ms), undo: effect("refund") }),
  );
  await t.cancel();
  expect([t.trace, (await t.stored()).cleanUp]).toEqual([["charge@0", "refund@100"], "done"]);
});

describe("a step between two attempts", () => {
  async function retrying() {
    const t = await order(async ({ step, act, note }, timeout) => {
      await act("charge", "refund");
      await step.run("pack", () => Promise.resolve(note("try")).then(failing("busy")), { timeout, backoff: 200 });
    });
    await t.pass(1000);
    return t;
  }

  it("blocks its job, and undoes nothing", async () => {
    const t = await retrying();
    expect([t.trace, (await t.stored()).blocked?.error]).toEqual([
      ["charge@0", "try@0"],
      expect.stringContaining("timeout"),
    ]);
  });

  it("lets a cancellation refund", async () => {
    const t = await retrying();
    await t.cancel();
    expect([t.trace.at(-1), (await t.stored()).cleanUp]).toEqual(["refund@1100", "done"]);
  });
});

it("a new step throws, and does not run", async () => {
  const t = await tracedFlow(({ step, effect }) => step.run("charge", effect("charge"), { timeout: -1 }).catch(codeOf));
  expect([await t.resultAfter(0), t.trace]).toEqual(["invalid_option", []]);
});
