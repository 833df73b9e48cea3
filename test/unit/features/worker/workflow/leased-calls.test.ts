/** A workflow's calls under its lease: what a lost lease, a lost reply and a cancellation do to them. */

import { describe, expect, it, vi } from "vitest";
import { callWithLease, releaseLease } from "../../../../../src/features/worker/workflow/leased-calls.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { codeOf } from "../../../../support/errors.ts";
import { broken } from "../remote-engine.ts";

const UNSENT = new EchoMQError("disconnected", "Not connected", { details: { sent: false } });

/** An attempt whose calls get these replies in turn, and are sent again after an outage. */
function setup(replies: unknown[], more: object = {}) {
  const state = { isReleasing: false, drops: 0 };
  const repeat = (call: () => Promise<unknown>): Promise<unknown> =>
    call().catch((error: unknown) => {
      if (codeOf(error) !== "disconnected") throw error;
      return repeat(call);
    });
  const send = vi.fn(async () => {
    const reply = replies.shift();
    if (reply instanceof Error) throw reply;
    return reply as never;
  });
  const source = {
    calls: { retrying: (_: unknown, call: () => Promise<unknown>) => repeat(call) },
    ender: { drop: () => state.drops++ },
    onCancelled: vi.fn(),
  };
  const lease = { setReleasing: (is: boolean) => (state.isReleasing = is) };
  const attempt = { phase: "running", lease, ...more };
  return {
    state,
    send,
    source,
    release: () => releaseLease(source as never, attempt as never, send).catch(codeOf),
    call: () => callWithLease(source as never, attempt as never, send).catch(codeOf),
  };
}

describe("a call that ends the lease", () => {
  it.each<[string, unknown[], unknown]>([
    ["is accepted", [true], true],
    ["is declined", [false], false],
    ["finds the lease lost", ["lost"], "lease_lost"],
    ["finds it lost after a lost reply", [broken(), "lost"], true],
    ["finds it lost after a lost reply and an unsent request", [broken(), UNSENT, "lost"], true],
    ["finds it lost after an unsent request", [UNSENT, "lost"], "lease_lost"],
    ["is declined after a lost reply", [broken(), false], false],
    ["is rejected", [new EchoMQError("permission", "NOPERM")], "permission"],
  ])("gives up the attempt only if it may have succeeded: one that %s", async (_, replies, outcome) => {
    const { release, state } = setup(replies);
    expect([await release(), state]).toEqual([
      outcome,
      { isReleasing: outcome === true, drops: outcome === true ? 1 : 0 },
    ]);
  });

  it("waits for the output that the handler has written", async () => {
    const { promise, resolve } = deferred();
    const { release, send } = setup([true], { output: { pending: promise } });
    const released = release();
    await Promise.resolve();
    expect(send).not.toHaveBeenCalled();
    resolve();
    expect(await released).toBe(true);
  });
});

it.each(["release", "call"] as const)("a %s is not sent after the run has ended", async (method) => {
  const scene = setup([true], { phase: "settled" });
  expect([await scene[method](), scene.send.mock.calls]).toEqual(["lease_lost", []]);
});

it.each(["gone", "lost"])("a call for a job that is %s has lost its lease", async (reply) => {
  expect(await setup([reply]).call()).toBe("lease_lost");
});

it.each([
  [undefined, 0],
  ["no stock", 1],
])("a reply with the cancellation %s is passed on %i times", async (cancel, count) => {
  const { call, source } = setup([broken(), { cancel }]);
  expect([await call(), source.onCancelled.mock.calls.length]).toEqual([{ cancel }, count]);
});

function deferred() {
  let resolve = () => {};
  const promise = new Promise<void>((done) => (resolve = done));
  return { promise, resolve };
}
