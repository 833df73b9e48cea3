/** A program that the worker's own stop signal ends costs its job no attempt. */

import { describe, expect, it } from "vitest";
import { isStoppedProgram } from "../../../../src/features/retry/stopped-program.ts";
import type { Handler } from "../../../../src/features/worker/handler/handler-types.ts";
import {
  BatchWorker,
  defineQueue,
  isFailure,
  type Middleware,
  snooze,
  type Telemetry,
  UnrecoverableError,
} from "../../../../src/index.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { VirtualWorld } from "../../../support/worlds/virtual-world.ts";
import { sandboxedWorker } from "../../runtime/sandbox/simulated-sandboxes.ts";

const failure = (members: object) => Object.assign(new Error("Command failed"), members);
const TERMINATED = failure({ code: null, killed: false, signal: "SIGTERM" });

it.each<[string, unknown, boolean]>([
  ["execFile after SIGTERM", TERMINATED, true],
  ["execFile after SIGINT", failure({ signal: "SIGINT" }), true],
  ["execFile of a shell", failure({ code: 143 }), true],
  ["execSync of a shell", failure({ status: 130 }), true],
  ["execa on Windows", failure({ exitCode: 3_221_225_786 }), true],
  ["a wrapper", new Error("Cannot encode", { cause: TERMINATED }), true],
  ["a handler's own message", new Error("ffmpeg ended with SIGTERM"), true],
  ["FFmpeg", new Error("Command failed: ffmpeg\nExiting normally, received signal 15."), true],
  ["an exit code of 1", failure({ code: 1, signal: null }), false],
  ["SIGKILL", failure({ signal: "SIGKILL" }), false],
  ["the timeout of execFile", failure({ signal: "SIGTERM", killed: true }), false],
  ["the timeout of execSync", failure({ signal: "SIGTERM", code: "ETIMEDOUT" }), false],
  ["the maxBuffer of execSync", failure({ signal: "SIGTERM", code: "ENOBUFS" }), false],
  ["a wrapped timeout of execa", new Error("SIGTERM", { cause: failure({ timedOut: true }) }), false],
  ["a rejection", new UnrecoverableError("SIGTERM", { cause: TERMINATED }), false],
  ["a snooze", Object.assign(snooze(1), { cause: TERMINATED }), false],
  ["null", null, false],
])("the error of %s is that of a stopped program: %#", (_, error, expected) => {
  expect(isStoppedProgram(error)).toBe(expected);
});

type Program = () => Promise<never>;

const HANDLERS: Record<string, (program: Program) => Handler> = {
  "a handler": (program) => program,
  "a step":
    (program) =>
    (_, { step }) =>
      step.run("encode", program),
  "a workflow between its steps":
    (program) =>
    (_, { step }) =>
      step.run("load", () => 1).then(program),
};

/** The program ends after a second. */
const SHUTDOWNS = [
  { closesAt: 900, error: TERMINATED, expected: { state: "pending", failures: 0 } },
  { closesAt: 1400, error: TERMINATED, expected: { state: "pending", failures: 0 } },
  { closesAt: 3000, error: TERMINATED, expected: { state: "dead" } },
  { closesAt: 900, error: failure({ code: 1 }), expected: { state: "dead" } },
];

describe.each(Object.entries(HANDLERS))("the job of %s", (_, handlerOf) => {
  const title = "is $expected.state if its program ends with $error.signal, and its worker closes at $closesAt ms";

  it.each(SHUTDOWNS)(title, async ({ closesAt, error, expected }) => {
    const world = new VirtualWorld().closeWithTest();
    const queue = world.openQueue("videos");
    const { id } = await queue.add("encode", {}, { attempts: 1 });
    const worker = world.startWorker(
      "videos",
      handlerOf(() => world.pause(1000).then(() => Promise.reject(error))),
    );
    await world.advance(closesAt);
    await Promise.all([worker.close(), world.advance(5000)]);
    expect(await queue.getJob(id)).toMatchObject(expected);
  });

  it.each(SHUTDOWNS)(`in a sandbox ${title}`, async ({ closesAt, error, expected }) => {
    const program: Program = () => new Promise((_, reject) => nodePorts().clock.after(1000, () => reject(error)));
    const { world, worker, queue, add } = await sandboxedWorker(handlerOf(program));
    const id = await add("encode", {}, { attempts: 1 });
    await world.advance(closesAt);
    await Promise.all([worker.close(), world.advance(5000)]);
    expect(await queue.getJob(id)).toMatchObject(expected);
  });
});

describe("a requeue that follows the program's end by a moment", () => {
  const videos = defineQueue("videos", { jobs: { encode: {} } });
  const encode = () => Promise.reject(TERMINATED);
  const encodeSync = () => {
    throw TERMINATED;
  };

  async function shutDown(world: ReturnType<typeof openWorld>, worker: { close(): Promise<void> }) {
    const { id } = await world.queue(videos).add("encode", {}, { attempts: 1 });
    await world.clock.advance(100);
    await Promise.all([worker.close(), world.clock.advance(1000)]);
    expect(await world.queue(videos).getJob(id)).toMatchObject({ state: "pending", failures: 0 });
    return id;
  }

  it("is no failure for middleware", async () => {
    const world = openWorld();
    const failures: boolean[] = [];
    const observe: Middleware = (_job, _context, next) =>
      next().catch((error: unknown) => {
        failures.push(isFailure(error));
        throw error;
      });
    await shutDown(world, world.worker(videos, videos.handlers({ encode }, { use: [observe] })));
    expect(failures).toEqual([false]);
  });

  it.each([encode, encodeSync])("is no failure for the span of %o", async (handler) => {
    const world = openWorld();
    const spans: string[] = [];
    const telemetry: Telemetry = {
      beginAdd: () => undefined,
      beginRun: () => ({ run: (run) => run(), end: ({ outcome }) => void spans.push(outcome) }),
    };
    await shutDown(world, world.worker(videos, handler, { telemetry }));
    expect(spans).toEqual(["put-off"]);
  });

  it("is reported to onBatch", async () => {
    const world = openWorld();
    const reports: unknown[] = [];
    const options = { connection: world.connection, maxSize: 1, onBatch: (report: unknown) => reports.push(report) };
    const id = await shutDown(world, new BatchWorker(videos, encode, options));
    expect(reports).toMatchObject([{ delayed: [id] }]);
  });
});
