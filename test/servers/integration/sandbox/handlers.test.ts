/** A sandboxed handler behaves like one in the worker's thread. */

import { inspect } from "node:util";
import { expect, it } from "vitest";
import { echomq, MODES, sandboxed, writeModule } from "./sandboxed.ts";

const HANDLERS = `
import { snooze, UnrecoverableError } from "../../dist/features/retry/control-error.js";
export default {
  async members(job, { log, progress, token }) {
    await log("hello");
    await progress(50);
    await job.updateData({ step: 2 });
    const invalid = await progress(() => {}).catch((error) => error.code);
    return { job, token, invalid, logs: await job.getLogs(), state: await job.getState() };
  },
  parent: (job, { children }) => children.run({ a: { name: "double", queueName: job.data, data: 21 } }),
  double: (job) => job.data * 2,
  snoozes(job) { if (job.interruptions === 0) throw snooze(1); return job.attempt; },
  hopeless() { throw new UnrecoverableError("no"); },
  throws() { throw Object.assign(new TypeError("bad", { cause: new Error("root") }), { code: 7, retry() {} }); },
  http() { throw Object.assign(new Error(), { response: { status: 429, headers: { wait: 5, get() {} } } }); },
  model: () => ({ secret: 1, toJSON: () => "public" }),
  unsendable: () => ({ method() {} }),
  aborts: (job, { signal }) => new Promise((resolve) => signal.onabort = () => resolve(globalThis.why = signal.reason)),
  why: () => globalThis.why.code,
};`;

it.each(MODES)("a %s passes on the job, context, results and errors", { tags: "slow" }, async (sandbox) => {
  const options = { sandbox, removeOnComplete: false, stopGrace: 60_000 };
  const { queue, run, fail, logs } = sandboxed(writeModule(HANDLERS), options);
  expect(await run("members")).toMatchObject({
    job: { name: "members", attempt: 1, data: { step: 2 } },
    token: 1,
    invalid: "invalid_payload",
    logs: ["hello"],
    state: "active",
  });
  expect(await queue.getJobs("completed")).toMatchObject([{ progress: 50, data: { step: 2 } }]);
  expect((await queue.workers())[0]?.names).toContain("double");
  expect(await run("parent", queue.name)).toEqual({ a: 42 });
  expect(await run("snoozes")).toBe(1);
  expect(await fail("hopeless", { attempts: 5 })).toBeInstanceOf(echomq.UnrecoverableError);
  expect(await queue.getJobs("dead")).toHaveLength(1);
  const stack = expect.stringContaining("handler.mjs");
  expect(await fail("throws")).toMatchObject({ name: "TypeError", code: 7, stack, cause: { message: "root" } });
  expect(await fail("http")).toMatchObject({ response: { status: 429, headers: { wait: 5 } } });
  expect(await run("model")).toBe("public");
  expect(inspect(await run("unsendable"))).toContain("its result could not be stored");
  expect(logs.join()).toContain("completes without a result");
  await fail("aborts", { timeout: 10 });
  expect(await run("why")).toBe("job_timeout");
});

it.each([
  ["./handler.js", "fork", "invalid_option"],
  ["./handler.js", null, "invalid_option"],
  ["./handler.js", { recycleAfterJobs: 0 }, "invalid_option"],
  ["./handler.js", { idleTimeout: 0 }, "invalid_option"],
  ["./handler.js", { execArgv: "--import tsx" }, "invalid_option"],
  ["./handler.js", { heapLimit: 64 }, "unknown_option"],
  ["./handler.js", undefined, "invalid_handler"],
  [() => {}, "process", "invalid_handler"],
])("rejects the handler %s with the sandbox %j", (handler, sandbox, code) => {
  const options = { connection: "memory:", sandbox: sandbox as never };
  expect(() => new echomq.Worker("q", handler, options)).toThrow(expect.objectContaining({ code }));
});
