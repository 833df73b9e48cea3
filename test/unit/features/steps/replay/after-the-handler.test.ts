/** An attempt outlasts its handler by a turn of the event loop, and by the last writes of its output. */

import { expect, it, vi } from "vitest";
import { type Codec, type Handler, snooze } from "../../../../../src/index.ts";
import { timedWorld } from "../../../../support/worlds/test-world.ts";
import { effectLog } from "../step-functions.ts";

const TIMEOUT_MS = 1000;

/** A workflow with one attempt. The turn after its last stored outcome comes only after its timeout has passed. */
function stallingWorkflow(end: () => unknown) {
  const { done, effect } = effectLog();
  let hasEnded = false;
  const t = timedWorld(
    "1m",
    async (_, { step }) => {
      await step.run("charge", effect("charge"), { undo: effect("refund") });
      if (done.includes("end")) return "ok";
      done.push("end");
      hasEnded = true;
      return end();
    },
    { worker: { timeout: TIMEOUT_MS, attempts: 1 } },
  );
  const { clock } = t.world;
  const later = clock.later.bind(clock);
  vi.spyOn(clock, "later").mockImplementation((action) =>
    later(() => (hasEnded ? void clock.after(2 * TIMEOUT_MS, action) : action())),
  );
  clock.after(2 * TIMEOUT_MS, () => (hasEnded = false));
  return { ...t, done };
}

const snoozing = () => {
  throw snooze("10s");
};

it.each([
  ["a workflow that has returned", () => "ok"],
  ["a workflow that has snoozed", snoozing],
])("%s does not time out afterwards", async (_, end) => {
  const t = stallingWorkflow(end);
  expect(await t.finished(await t.started())).toMatchObject({ returnValue: "ok", failures: 0 });
  expect(t.done).toEqual(["charge", "end"]);
});

it("a callback that a workflow leaves for the same turn can still write output", async () => {
  let writing: Promise<unknown> | undefined;
  const t = timedWorld("1m", async (_, { step, output }) => {
    await step.run("work", () => {});
    process.nextTick(() => (writing = output("end").then(() => "stored", String)));
  });
  await t.finished(await t.started());
  expect(await writing).toBe("stored");
});

/** A job with one attempt that writes shortly before its timeout, and returns. The chunk takes `encodeMs` to encode. */
function slowOutput(encodeMs: number, { isAwaited = false } = {}) {
  const pause = (ms: number) => new Promise<void>((resolve) => t.world.clock.after(ms, resolve));
  const codec: Codec = {
    name: "slow",
    async encode(value) {
      if (value === "chunk") await pause(encodeMs);
      return Buffer.from(JSON.stringify(value));
    },
    decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()) as unknown,
  };
  const handler: Handler = async (_, { output }) => {
    await pause(TIMEOUT_MS - 1);
    const writing = output("chunk").catch(() => {});
    if (isAwaited) await writing;
    return "ok";
  };
  const t = timedWorld("1m", handler, { worker: { codec, timeout: TIMEOUT_MS, attempts: 1 }, queue: { codec } });
  return t;
}

it.each([0.5, 5])("a job that has returned in time completes after output that takes %d timeouts", async (timeouts) => {
  const t = slowOutput(timeouts * TIMEOUT_MS);
  expect(await t.result(await t.started())).toBe("ok");
});

it("a handler that is still running gets no more time for its output", async () => {
  const t = slowOutput(TIMEOUT_MS / 2, { isAwaited: true });
  expect((await t.finished(await t.started(), "dead")).lastError).toContain("timeout of 1000 ms");
});

it("a shield that outlasts its handler gets no more time", async () => {
  const pause = () => new Promise<void>((resolve) => t.world.clock.after(1.5 * TIMEOUT_MS, resolve));
  const handler: Handler = async (_, { step }) => {
    await step.run("work", () => {});
    void step.shield(pause);
  };
  const t = timedWorld("1m", handler, { worker: { timeout: TIMEOUT_MS, attempts: 1 } });
  expect((await t.finished(await t.started(), "dead")).lastError).toContain("timeout of 1000 ms");
});

it("a reply that arrives between the timeout and the next turn uses no attempt", async () => {
  const handler: Handler = async (_, { step, token }) => {
    if (token === 1) throw snooze(1);
    // The second run returns while its journal is being read, and leaves a shield that keeps the attempt open.
    void step.shield(() => new Promise<void>((resolve) => t.world.clock.after(1.5 * TIMEOUT_MS, resolve)));
    return await Promise.resolve("ok");
  };
  const t = timedWorld("1m", handler, { worker: { timeout: TIMEOUT_MS, attempts: 1 } });
  const { clock, connection } = t.world;
  const [act, later] = [connection.act.bind(connection), clock.later.bind(clock)];
  let isLate = false;
  vi.spyOn(clock, "later").mockImplementation((action) => (isLate ? void clock.after(10, action) : later(action)));
  vi.spyOn(connection, "act").mockImplementation(async (...args) => {
    if (args[0] === "SREAD" && !isLate) {
      isLate = true;
      await new Promise<void>((resolve) => clock.after(TIMEOUT_MS + 5, resolve));
    }
    return await act(...args);
  });
  const job = await t.finished(await t.started());
  expect(job).toMatchObject({ returnValue: "ok", failures: 0, interruptions: 1 });
  isLate = false;
});
