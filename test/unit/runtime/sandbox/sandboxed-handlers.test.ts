/** A handler in a sandbox can do what one in the worker's thread can, with the same effects. */

import { inspect } from "node:util";
import { context, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { describe, expect, it, onTestFinished } from "vitest";
import { borrowed } from "../../../../src/core/support/engine-lease.ts";
import { LimiterCore } from "../../../../src/features/limiter/limiter.ts";
import { CALLER_RUN } from "../../../../src/features/permits/limiter-host.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { UnrecoverableError } from "../../../../src/features/retry/control-error.ts";
import { withUnfinishedWork } from "../../../../src/features/retry/unfinished-work.ts";
import type { Context, JobContext } from "../../../../src/features/worker/handler/context.ts";
import type { Handler } from "../../../../src/features/worker/handler/handler-types.ts";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import { defineQueue } from "../../../../src/index.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { SandboxHost } from "../../../../src/runtime/sandbox/sandbox-host.ts";
import { openTelemetry } from "../../../../src/runtime/telemetry/opentelemetry.ts";
import { codeOf, throwing } from "../../../support/errors.ts";
import { hang } from "../../features/worker/watched-worker.ts";
import { MODULE, sandboxedWorker, simulatedPlatform } from "./simulated-sandboxes.ts";

const pause = (ms: number) => new Promise<void>((resolve) => nodePorts().clock.after(ms, resolve));
const model = { secret: 1, toJSON: () => "public" };
const child = (name: string, data: unknown = {}) => ({ queueName: "mail", name, data });
const CHILDREN: Record<string, Handler> = { double: (job) => Number(job.data) * 2, fails: throwing(new Error("no")) };

/** Starts a worker, and runs a job with this handler as far as it gets without time passing. */
async function started(main: Handler, options: Parameters<typeof sandboxedWorker>[1] = {}, jobOptions = {}) {
  const parts = await sandboxedWorker({ ...CHILDREN, main }, options);
  const id = await parts.add("main", { n: 1 }, jobOptions);
  return { ...parts, id, stored: () => parts.queue.getJob(id), warnings: () => parts.logger.messages("warn") };
}

describe("the job", () => {
  it("has its stored members and options", async () => {
    const { id, results } = await started(
      (job, { token }) => {
        const { id, name, data, lane, jobId, attempt, isLastAttempt } = job;
        return { id, name, data, lane, jobId, attempt, isLastAttempt, token };
      },
      {},
      { lane: "acme", jobId: "order-1" },
    );
    expect(results).toEqual([
      { id, name: "main", data: { n: 1 }, lane: "acme", jobId: "order-1", attempt: 1, isLastAttempt: true, token: 1 },
    ]);
  });

  it("knows its delay and its last attempt", async () => {
    const seen: unknown[] = [];
    const main: Handler = (job) => {
      seen.push([job.delayMs, job.attempt, job.isLastAttempt]);
      throw new Error("no");
    };
    const { world } = await started(main, { backoff: 1 }, { delay: 20, attempts: 2 });
    await world.advance(1000);
    expect(seen).toEqual([
      [20, 1, false],
      [20, 2, true],
    ]);
  });

  it("stores logs, progress, data and output, with toJSON applied", async () => {
    const { id, queue, stored } = await started(async (job, { log, progress, output }) => {
      await output({ model });
      const replies = [await log("hello"), await progress(model), await job.updateData({ model })];
      return [...replies, await job.getLogs(), await job.getState(), model];
    });
    expect(await stored()).toMatchObject({
      progress: "public",
      data: { model: "public" },
      returnValue: [1, "ok", "ok", ["hello"], "active", "public"],
    });
    const chunks: unknown[] = [];
    for await (const event of queue.watch(id)) if (event.type === "output") chunks.push(event.data);
    expect(chunks).toEqual([{ model: "public" }]);
  });

  it("leaves toJSON to a codec that does not write JSON, except in progress", async () => {
    class Model {
      secret = 1;
      toJSON() {
        return "public";
      }
    }
    const codec = {
      name: "own",
      encode: (value: unknown) => new TextEncoder().encode(JSON.stringify(value)),
      decode: (bytes: Uint8Array) => JSON.parse(new TextDecoder().decode(bytes)) as unknown,
    };
    const main: Handler = (job) =>
      Promise.all([job.updateProgress(new Model()), job.updateData(new Model())]).then(() => new Model());
    const { engine, id, results } = await started(main, { codec });
    const stored = () => new QueueCore("mail", borrowed(engine), { codec }).getJob(id);
    expect([await stored(), results]).toMatchObject([{ progress: "public", data: { secret: 1 } }, [{ secret: 1 }]]);
  });

  it("drops a library's internals from results and output, but not from data", async () => {
    class Rows {
      rows = [1];
      _parser = { parse() {} };
    }
    const { results } = await started(async (job, { step, output }) => {
      await step.version(1);
      await output(new Rows());
      return [await step.run("query", () => new Rows()), await job.updateData(new Rows()).catch(codeOf), new Rows()];
    });
    expect(results).toEqual([[{ rows: [1] }, "invalid_payload", { rows: [1] }]]);
  });

  it("stores every line of a loop that awaits none, before it completes", async () => {
    const { id, queue, stored } = await started((_, { log, progress }) => {
      for (let line = 1; line <= 60; line++) void Promise.all([log(String(line)), progress(line)]);
    });
    expect([await stored(), (await queue.getLogs(id)).length]).toMatchObject([{ progress: 60 }, 60]);
  });

  it("cannot be used after its handler has ended, even while the sandbox runs another", async () => {
    const codes: unknown[] = [];
    const { add, world, id, queue } = await started((job) => {
      if (job.data === "next") return hang();
      for (const ms of [10, 20]) void pause(ms).then(() => job.log("late").catch((error) => codes.push(codeOf(error))));
      return undefined;
    });
    await world.advance(10);
    const next = await add("main", "next");
    await world.advance(10);
    expect([codes, await queue.getLogs(id), await queue.getLogs(next)]).toEqual([["lease_lost", "lease_lost"], [], []]);
  });
});

describe("a handler's ending", () => {
  it("completes the job even if its result cannot be cloned, with one warning", async () => {
    const { add, id, results, warnings } = await started(() => ({ method() {} }));
    await add("main");
    expect(results.map((result) => inspect(result))).toEqual(Array(2).fill(expect.stringContaining("Only plain data")));
    expect(warnings()).toEqual([expect.stringContaining(`job ${id} completes without a result`)]);
  });

  it("fails the job with its error", async () => {
    const { errors, first } = await started(throwing(Object.assign(new TypeError("bad"), { code: 7 })));
    expect([errors, first.connected]).toMatchObject([[{ name: "TypeError", message: "bad", code: 7 }], true]);
  });

  it("fails the job with a failed response that it returns", async () => {
    const { errors } = await started(async () => new Response("down", { status: 503 }));
    expect(errors).toMatchObject([{ code: "returned_failure", details: { status: 503 } }]);
  });

  it("takes a returned control error as thrown", async () => {
    const { events, errors } = await started(() => new UnrecoverableError("No such user"));
    expect({ events, errors }).toMatchObject({ events: ["dead"], errors: [{ name: "UnrecoverableError" }] });
  });

  it.each([
    [new Error("plain"), false],
    [withUnfinishedWork(new Error("unfinished")), true],
  ])("with %s aborts the signal: %s", async (error, isAborted) => {
    const contexts: Context[] = [];
    await started((_, own) => {
      contexts.push(own);
      throw error as Error;
    });
    expect(contexts.map(({ signal }) => signal.aborted)).toEqual([isAborted]);
  });

  it("leaves later callbacks attributed to its run, and all others to the latest", async () => {
    let open = () => {};
    const gate = new Promise<void>((resolve) => {
      open = resolve;
    });
    const runs: unknown[] = [];
    const { add, first, world } = await started(() => void gate.then(() => runs.push(first.runner?.responsibleRun)));
    await add("double", 1);
    open();
    await world.settle();
    expect([...runs, first.runner?.responsibleRun]).toEqual([1, 2]);
  });
});

describe("children", () => {
  it("are added, awaited and read", async () => {
    const { stored, world } = await started(async (job, { children }) => {
      await children.add({ bad: { ...child("fails"), opts: { ignoreDependencyOnFailure: true } } });
      if (job.token === 1) await job.updateProgress((await children.pending()).map(({ key }) => key));
      const { a } = await children.run({ a: child("double", 21) });
      const keys = async (list: Promise<{ key: unknown }[]>) => (await list).map(({ key }) => key);
      return [a, await keys(children.results()), await keys(children.failures())];
    });
    await world.advance(100);
    expect(await stored()).toMatchObject({ progress: ["bad"], returnValue: [42, ["a"], ["bad"]] });
  });

  it.each([[null], ["a"], [[child("double")]]])("given as %j are rejected by the worker", async (given) => {
    const { errors } = await started((_, { children }) => children.add(given as never));
    expect(errors).toMatchObject([{ name: "EchoMQError" }]);
  });

  it("cost a handler its sandbox if it runs on for stopGrace after it began to wait", async () => {
    const main: Handler = (_, { children }) =>
      children.run({ a: { ...child("double"), queueName: "other" } }).catch(hang);
    const { world, first, stored } = await started(main, { stopGrace: 100 });
    await world.advance(99);
    expect(first.connected).toBe(true);
    await world.advance(1);
    expect([first.killedBy, await stored()]).toMatchObject(["SIGKILL", { state: "awaiting_children" }]);
  });

  it("leave the sandbox alone when a call fails for another reason", async () => {
    const main: Handler = (_, { children }) => children.wait({ timeout: 0 }).catch(() => pause(200));
    const { world, events } = await started(main, { stopGrace: 100 });
    await world.advance(200);
    expect(events).toEqual(["completed"]);
  });
});

describe("a workflow", () => {
  /** Like `started`, for a handler with a version. */
  const workflow: typeof started = (main, ...options) =>
    started((job, own) => own.step.version(1).then(() => main(job, own)), ...options);

  it("runs each function once across sleeps, messages and children", async () => {
    let charges = 0;
    const { world, queue, id, stored, warnings } = await workflow(async (_, { step }) => {
      const charge = await step.run("charge", () => ++charges);
      await step.sleep("rest", 50);
      const { data } = await step.wait("go");
      return [charge, await step.call("double", child("double", data))];
    });
    await world.advance(100);
    await queue.send(id, "go", 21);
    await world.advance(1000);
    expect([await stored(), charges, warnings()]).toMatchObject([{ returnValue: [1, 42] }, 1, []]);
  });

  it("adds jobs and sends them messages", async () => {
    const { stored, queue } = await workflow(async (_, { step }) => {
      const id = await step.add("start", { ...child("double", 4), opts: { delay: "1h" } });
      return [id, await step.send("tell", "mail", id, "go")];
    });
    const [id, outcome] = (await stored())!.returnValue as [string, string];
    expect([await queue.getJob(id), outcome]).toMatchObject([{ name: "double", data: 4 }, "sent"]);
  });

  it("does not time out while step.add waits for the server, but does while it polls its children", async () => {
    const main: Handler = async (job, { step, children, signal }) => {
      await step.sleep("rest", 100);
      await job.updateProgress(await step.add("mail", { queueName: "other", name: "send" }));
      await step.run("check", () => 1);
      while (!signal.aborted) await children.results();
    };
    const { world, engine, stored, errors } = await workflow(main, { timeout: 1000, stopGrace: 100 });
    engine.latencyMs = 700;
    await world.advance(120_000);
    engine.latencyMs = 0;
    expect([await stored(), errors]).toMatchObject([{ progress: expect.any(String) }, [{ code: "job_timeout" }]]);
  });

  it("gives the errors of its steps to the worker's backoff function and listeners", async () => {
    const seen: unknown[] = [];
    const backoff = (count: number, error: unknown) => seen.push([count, error]) && 30;
    const flaky = ({ attempt }: { attempt: number }) => (attempt < 3 ? Promise.reject(new TypeError("no")) : attempt);
    const { world, worker, results } = await workflow((_, { step }) => step.run("flaky", flaky), {
      attempts: 3,
      backoff,
    });
    const failures: unknown[] = [];
    worker.on("attempt-failed", (_, failure) => failures.push(failure));
    await world.advance(1000);
    const error = expect.any(TypeError);
    expect(seen).toEqual([
      [1, error],
      [2, error],
    ]);
    expect([failures, results]).toMatchObject([[{ step: "flaky", attempt: 2, willRetry: true, error }], [3]]);
  });

  it("cleans up after a cancellation, for longer than stopGrace", async () => {
    const main: Handler = (job, { step }) =>
      step
        .run("charge", () => 7, { undo: ({ result }) => pause(300).then(() => job.log(`refund ${result}`)) })
        .then(() => step.run("ship", ({ signal }) => new Promise((_, no) => signal.addEventListener("abort", no))));
    const { world, queue, id, stored, first } = await workflow(main, { stopGrace: 100 });
    await queue.cancel(id);
    await world.advance(2000);
    expect(await stored()).toMatchObject({ deathReason: "cancelled", cleanUp: "done" });
    expect([await queue.getLogs(id), first.connected]).toEqual([["refund 7"], true]);
  });

  it("cleans up after a cancellation that arrives in slow code before its first step", async () => {
    const { world, queue, id, stored, first } = await started(
      async (job, { step, token }) => {
        if (token > 1) await pause(20_000);
        await step.version(1);
        await step.run("charge", () => 7, { undo: () => job.log("refund") });
        await step.sleep("rest", "1m");
      },
      { stopGrace: 100 },
    );
    await world.advance(61_000);
    await queue.cancel(id);
    await world.advance(20_000);
    expect(await stored()).toMatchObject({ deathReason: "cancelled", cleanUp: "done" });
    expect({ logs: await queue.getLogs(id), isAlive: first.connected }).toEqual({ logs: ["refund"], isAlive: true });
  });

  it("runs its other undos in a new sandbox after one has ended the first", async () => {
    let tries = 0;
    const { world, queue, id, stored, first } = await workflow(async (job, { step }) => {
      await step.run("charge", () => 7, { undo: () => job.log("refund") });
      await step.run("book", () => {}, { undo: () => (++tries === 1 ? hang() : undefined) });
      throw new Error("no such address");
    });
    first.exit(1);
    await world.advance(2000);
    expect([await stored(), await queue.getLogs(id)]).toMatchObject([{ state: "dead", cleanUp: "done" }, ["refund"]]);
  });

  it("gives each step the job's timeout anew", async () => {
    const main: Handler = async (_, { step }) => {
      for (const name of ["a", "b", "c"]) await step.run(name, () => pause(80));
    };
    const { world, events } = await workflow(main, { timeout: 100 });
    await world.advance(240);
    expect(events).toEqual(["completed"]);
  });

  it("starts no further function once its worker closes", async () => {
    const { world, worker, queue, id, stored } = await workflow(async (_, { step }) => {
      await step.run("charge", () => pause(100));
      await step.run("ship", () => {});
    });
    await Promise.all([worker.close(), world.advance(200)]);
    expect([await stored(), await queue.getSteps(id)]).toMatchObject([
      { state: "pending" },
      [{ name: "charge", state: "completed" }],
    ]);
  });

  it("restarts with new data", async () => {
    const { results, world } = await workflow((job, { step }) => (job.data === 2 ? "done" : step.restart(2)));
    await world.advance(100);
    expect(results).toEqual(["done"]);
  });

  it.each<[string, Handler, string]>([
    ["loses a result's data", (_, { step }) => step.run("a", () => new Map([[1, 2]])), "Map"],
    [
      "has a listener that throws",
      (_, { step }) => step.onSuspend(throwing()) && step.sleep("rest", "1h"),
      "an onSuspend listener or a middleware failed",
    ],
  ])("is reported if it %s", async (_, main, text) => {
    const lines: string[] = [];
    const { logger: standardError } = nodePorts();
    const { error } = standardError;
    onTestFinished(() => void Object.assign(standardError, { error }));
    Object.assign(standardError, { error: (line: string) => lines.push(line) });
    const { warnings } = await workflow(main);
    expect([...lines, ...warnings()]).toContainEqual(expect.stringContaining(text));
  });
});

describe("a limiter", () => {
  it.each(["handler", "step"])("spaces the calls of a %s, whose jobs use no attempt to wait", async (scope) => {
    const calledAt: number[] = [];
    const main: Handler = async (_, own) => {
      const call = () => limiter.run(own, () => void calledAt.push(world.elapsedMs));
      await (scope === "step" ? own.step.version(1).then(() => own.step.run("call", call)) : call());
    };
    const { world, engine, add, events } = await sandboxedWorker(main, { concurrency: 3 });
    const limiter = new LimiterCore("api", borrowed(engine), { rate: { max: 1, duration: "1s" } });
    for (let count = 0; count < 3; count++) await add("main");
    await world.advance(2500);
    expect([calledAt.map((ms) => Math.floor(ms / 1000)), events]).toEqual([[0, 1, 2], Array(3).fill("completed")]);
  });

  it("makes a job wait whose handler swallows the refusal", async () => {
    let calls = 0;
    const main: Handler = (_, own) => limiter.run(own, () => ++calls).catch(() => "skipped");
    const { world, engine, add, results } = await sandboxedWorker(main);
    const limiter = new LimiterCore("api", borrowed(engine), { rate: { max: 1, duration: "3s" } });
    for (let count = 0; count < 2; count++) await add("main");
    await world.advance(3500);
    expect(results).toEqual([1, 2]);
  });

  it("keeps the permit of a call that hangs until its sandbox has been killed", async () => {
    const main: Handler = (_, own) => limiter.run(own, hang);
    const { world, engine, add } = await sandboxedWorker(main, { stopGrace: 1000, timeout: 100, attempts: 1 });
    const limiter = new LimiterCore("api", borrowed(engine), { concurrency: 1 });
    await add("main");
    await world.advance(1090);
    expect(await limiter.status()).toMatchObject({ held: 1 });
    await world.advance(20);
    expect(await limiter.status()).toMatchObject({ held: 0 });
  });

  it("keeps the permit of a call that outlives its job for one lease", async () => {
    const main: Handler = (_, own) => Promise.race([limiter.run(own, hang), pause(100)]);
    const { world, engine, add } = await sandboxedWorker(main);
    const limiter = new LimiterCore("api", borrowed(engine), { concurrency: 1, lease: "3s" });
    await add("main");
    await world.advance(3090);
    expect(await limiter.status()).toMatchObject({ held: 1 });
    await world.advance(20);
    expect(await limiter.status()).toMatchObject({ held: 0 });
  });

  it("learns of its job, and can extend the timeout", async () => {
    const main: Handler = async (_, own) => {
      const { host } = (own as JobContext)[CALLER_RUN];
      host.excuse(100);
      await pause(150);
      const line = [await host.readPlace(), await host.hasRival("api"), await host.isOutranked("api")];
      return [host.queue, host.jobId, host.lane, host.stopGraceMs, ...line];
    };
    const { world, results, id } = await started(main, { stopGrace: 1001, timeout: 100 }, { lane: "acme" });
    await world.advance(150);
    expect(results).toEqual([["mail", id, "acme", 1001, undefined, false, false]]);
  });
});

it.each([
  [{ jobs: { welcome: {} } }, { jobNames: ["welcome"], hasWorkflows: false }],
  [{ workflows: { trial: {} } }, { jobNames: ["trial"], hasWorkflows: true }],
])("a sandbox is told what the definition %j needs of its module", async (shape, defined) => {
  const { world, engine, children, firstLaunch } = simulatedPlatform();
  const definition = defineQueue("mail", shape as never);
  world.workers.push(new WorkerCore(definition, new SandboxHost(MODULE, "thread"), borrowed(engine)));
  await firstLaunch;
  expect(children[0]?.received).toMatchObject([{ queue: { name: "mail", defined } }]);
});

describe("tracing", () => {
  function recordSpans() {
    const exporter = new InMemorySpanExporter();
    trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
    context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
    propagation.setGlobalPropagator(new W3CTraceContextPropagator());
    onTestFinished(() => {
      for (const api of [trace, context, propagation]) api.disable();
    });
    return exporter;
  }
  const main: Handler = async (_, { step }) => {
    const spanId = trace.getActiveSpan()?.spanContext().spanId;
    await step.version(1);
    await step.run("charge", () => {});
    return spanId;
  };

  it("runs the handler and its steps under the worker's span", async () => {
    const exporter = recordSpans();
    const { results, id } = await started(main, { telemetry: openTelemetry() });
    const [step, run] = exporter.getFinishedSpans();
    const { spanId } = run!.spanContext();
    expect([results, step?.parentSpanContext?.spanId, step?.name]).toEqual([[spanId], spanId, "step run mail"]);
    expect(step?.attributes).toMatchObject({ "echomq.step.name": "charge", "messaging.message.id": id });
  });

  it("records nothing for a worker without telemetry", async () => {
    const exporter = recordSpans();
    const { results } = await started(main);
    expect([results, exporter.getFinishedSpans()]).toEqual([[undefined], []]);
  });
});
