/** Installs the Python client with pip and exchanges jobs with it on each kind of server. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it, type TestContext, vi } from "vitest";
import ids from "../../../spec/ids.json" with { type: "json" };
import { bytes } from "../../../src/features/payload/payload-codec.ts";
import { connect, FlowProducer, type Handler, Queue, Worker } from "../../../src/index.ts";
import { DAMAGED_VALUE } from "../../../src/protocol/damaged-value.ts";
import { PACKAGE_VERSION } from "../../../src/protocol/version.generated.ts";
import { normalizeConnection } from "../../../src/runtime/connection/connection-forms.ts";
import { parseConnection } from "../../../src/storage/valkey/connection.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { diskValue, FailingDisk } from "../../support/failing-disk.ts";
import { createAuthority } from "../../support/server/certificates.ts";
import { startFaultProxy } from "../../support/server/fault-proxy.ts";
import { nativeModule, whyNoNative } from "../../support/server/native-module.ts";
import { startServed } from "../../support/server/start-served.ts";
import { startServer } from "../../support/server/start-server.ts";
import { useServer } from "../../support/server/use-server.ts";
import { withReason } from "../../support/skip-reason.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { ToolProcess } from "../integration/cli/tool-process.ts";
import { CLIENT, OLDEST_VALKEY_REQUIREMENT, run } from "./python-fixture.ts";

const PEER = join(root, "test/servers/python/peer.py");
const VENV = join(root, "node_modules/.cache/echomq/python");
const PYTHON = join(VENV, "bin/python");
const OLDEST_VALKEY = join(VENV, "oldest-valkey");
const PATIENT = { timeout: 60_000 };
const KEPT = { keepResult: 120_000 };

beforeAll(async () => {
  await run("python3", ["-m", "venv", "--clear", VENV]);
  const pip = (...args) => run(PYTHON, ["-m", "pip", "install", "--quiet", ...args]);
  await pip("--target", OLDEST_VALKEY, OLDEST_VALKEY_REQUIREMENT);
  await pip("build==1.6.1");
  // Installing from the source distribution proves that it is complete.
  const built = join(VENV, "dist");
  await run(PYTHON, ["-m", "build", "--sdist", "--outdir", built, CLIENT]);
  await pip(join(built, readdirSync(built)[0]));
}, 300_000);

let queues = 0;

/** Creates a queue and ways to use it from both languages. Everything ends with the test. */
function setUp(connection: string, { onTestFinished }: TestContext) {
  const name = `q${queues++}`;
  const env = { ...process.env, ECHOMQ_URL: connection };
  const closing = <Closable extends { close(): Promise<unknown> }>(closable: Closable) => {
    onTestFinished(async () => void (await closable.close()));
    return closable;
  };
  const queue = closing(new Queue(name, { connection, defaultJobOptions: KEPT }));
  const work = (options = {}, moreEnv = {}) => {
    const child = spawn(PYTHON, [PEER, "work", name, JSON.stringify(options)], { env: { ...env, ...moreEnv } });
    let log = "";
    child.stderr.on("data", (text) => {
      log += String(text);
    });
    onTestFinished(({ task }) => {
      child.kill("SIGKILL");
      if (task.result?.state === "fail") process.stderr.write(log);
    });
    return child;
  };
  const call = async (...calls: [method: string, args: unknown[], options: object][]) =>
    JSON.parse((await run(PYTHON, [PEER, "call", name, JSON.stringify(calls)], { env })).stdout) as string[];
  const started = async (jobName: string) => {
    const job = await queue.add(jobName, 0);
    await vi.waitUntil(async () => (await queue.getJob(job.id))?.progress === "started", PATIENT);
    return job;
  };
  return { name, queue, work, call, started, closing };
}

it("generates the IDs of the test vectors", PATIENT, async () => {
  const prints = ids.vectors.valid.map(({ unixMs, counter }) => `print(job_id(${unixMs}, ${counter}))`);
  const { stdout } = await run(PYTHON, ["-c", ["from echomq.ids import job_id", ...prints].join("\n")]);
  expect(stdout.trim().split("\n")).toEqual(ids.vectors.valid.map(({ id }) => id));
});

it("ends a message that looks like a stack frame with an empty line", PATIENT, async () => {
  const program = `
from echomq.errors import error_text
try:
    raise ValueError("bad\\n    at row (/my secret/a.py:1)")
except ValueError as error:
    print(error_text(error), end="")`;
  const { stdout } = await run(PYTHON, ["-c", program]);
  expect(stdout).toBe("ValueError: bad\n    at row (/my secret/a.py:1)\n\n    at <module> (<string>:4)");
});

it("stores the code of any exception, as the Node.js worker does", PATIENT, async () => {
  const program = `
from echomq.errors import error_text
for code in ("card_declined", 21610, True, None, print):
    error = ValueError("no")
    error.code = code
    print(error_text(error).partition("code: ")[2] or "-")`;
  const { stdout } = await run(PYTHON, ["-c", program]);
  expect(stdout.trim().split("\n")).toEqual(['"card_declined"', "21610", "-", "-", "-"]);
});

it("keeps a message from passing for a rejection", PATIENT, async () => {
  const program = `
from echomq.errors import error_text
print(error_text(ValueError("sk-1\\n    includes base class UnrecoverableError")), end="")`;
  const { stdout } = await run(PYTHON, ["-c", program]);
  expect(stdout).toBe("ValueError: sk-1\n     includes base class UnrecoverableError");
});

it("counts a forwarded signal once, and gives a later one its usual effect", PATIENT, async () => {
  const program = `
import signal, time
from echomq import signals
with signals.calling(lambda: print("stop", flush=True)):
    for now in (10, 10.5, 11):
        time.monotonic = lambda: now
        signal.raise_signal(signal.SIGTERM)
        print(now, flush=True)`;
  await expect(run(PYTHON, ["-c", program])).rejects.toMatchObject({ signal: "SIGTERM", stdout: "stop\n10\n10.5\n" });
});

const SERVERS = {
  Lua: () => startServer({ tcp: true }),
  module: () => startServer({ tcp: true, args: ["--loadmodule", nativeModule()] }),
  serve: async () => {
    const served = await startServed({ port: 0 });
    return { url: served.server.url, stop: () => served.stop() };
  },
};

for (const [kind, start] of Object.entries(SERVERS)) {
  describe.skipIf(kind === "module" && whyNoNative())(
    withReason(`on ${kind}`, kind === "module" && whyNoNative()),
    { ...PATIENT, concurrent: true },
    () => {
      let connection = "";
      beforeAll(async () => {
        const server = await start();
        connection = server.url;
        return () => server.stop();
      }, 420_000);

      it("runs jobs from Node.js according to their options", async (context) => {
        const { queue, work } = setUp(connection, context);
        work({ concurrency: 4 });
        const outcome = (name: string, data: unknown, opts = {}) =>
          queue.addAndWait(name, data, { opts }).catch(String);
        expect(await outcome("echo", "żółw 🐢", { lane: "acme", delay: 50 })).toEqual({
          data: "żółw 🐢",
          lane: "acme",
        });
        expect(await outcome("flaky", 5, { attempts: 5, backoff: 1 })).toBe(5);
        expect(await outcome("flaky", 2, { attempts: 1 })).toContain("ValueError: attempt 1\n    at flaky");
        expect(await outcome("fatal", 0)).toContain("UnrecoverableError: attempt 1");
        expect(await outcome("stoppable", 0, { attempts: 1, timeout: 50 })).toContain("TimeoutError");
        const ones = Array<number>(100).fill(1);
        expect(await Promise.all(ones.map((one) => outcome("flaky", one)))).toEqual(ones);
        const retained = await queue.add("flaky", 1, { removeOnComplete: false });
        await retained.result();
        expect(await queue.getJob(retained.id)).toMatchObject({ state: "completed" });
      });

      it("fails undecodable jobs and leaves unknown names to other workers", async (context) => {
        const { name, queue, work, closing } = setUp(connection, context);
        const other = await queue.add("other", 0, { attempts: 1 });
        work();
        const raw = closing(new Queue(name, { connection, codec: bytes, defaultJobOptions: { attempts: 1 } }));
        expect(await raw.addAndWait("echo", Uint8Array.of(0x80)).catch(String)).toContain("not valid JSON");
        expect(await raw.addAndWait("echo", Buffer.from("\xffemq", "latin1")).catch(String)).toContain("unknown_codec");
        closing(new Worker(name, { other: () => "node" }, { connection }));
        expect(await other.result()).toBe("node");
      });

      it("reports a value that a folder has lost as damaged", async (context) => {
        const { name, queue, work } = setUp(connection, context);
        const job = await queue.add("echo", "x".repeat(DAMAGED_VALUE.length - 2), { attempts: 1 });
        const { engine, release } = connect(connection);
        context.onTestFinished(release);
        await engine.command(["HSET", `emq:{${name}}:job:${job.id}`, "payload", DAMAGED_VALUE]);
        work();
        await expect(job.result()).rejects.toThrow(/damaged on the folder's disk.*folder_damaged/s);
      });

      it("honours lane defaults and backlog caps, and reports its version", async (context) => {
        const { queue, work, call } = setUp(connection, context);
        await queue.setLimits({ lanes: { rate: { max: 1, duration: "1h" }, maxWaiting: 2 } });
        const add: Parameters<typeof call>[0] = ["add", ["flaky", 1], { lane: "acme" }];
        expect((await call(add, add, add))[2]).toBe("backlog_full");
        work({ concurrency: 4 });
        await vi.waitUntil(async () => (await queue.getJobCounts("completed")).completed === 1, PATIENT);
        expect(await queue.lane("acme").status()).toMatchObject({ depth: 1, heldBy: "rate" });
        expect(await queue.workers()).toMatchObject([{ version: PACKAGE_VERSION }]);
      });

      it("adds jobs that Node.js runs", async (context) => {
        const { name, call, closing } = setUp(connection, context);
        const [delayed] = await call(
          ["add", ["delayed", 0], { delay: 600 }],
          ["add", ["low", 0], { priority: 9 }],
          ["add", ["high", 0], { priority: 1 }],
        );
        const names: string[] = [];
        closing(
          new Worker(
            name,
            (job) => {
              names.push(job.name);
              if (job.name === "bad") throw new Error("boom");
              return [job.data, job.lane];
            },
            { connection, concurrency: 1 },
          ),
        );
        await vi.waitUntil(() => names.length === 2, PATIENT);
        expect(
          await call(
            ["add_and_wait", ["good", "żółw"], { lane: "acme", delay: 0.05 }],
            ["add_and_wait", ["bad", 0], { attempts: 2, backoff: 0.01 }],
            ["result", [delayed], { wait: 0 }],
            ["cancel", [delayed], {}],
            ["result", [delayed], {}],
            ["add", ["good", 0], { attempts: "1" }],
            ["add", ["good", 0], { retries: 1 }],
          ),
        ).toEqual([
          ["żółw", "acme"],
          "job_failed",
          "result_timeout",
          "removed",
          "job_removed",
          "invalid_option",
          "unknown_option",
        ]);
        expect(names).toEqual(["high", "low", "good", "bad", "bad"]);
      });

      it("sends messages to a workflow in Node.js", async (context) => {
        const { name, queue, call, closing } = setUp(connection, context);
        const waits: Handler = async (_, { step }) => [await step.wait("a"), await step.wait("b")];
        closing(new Worker(name, waits, { connection, removeOnComplete: false }));
        await queue.waitUntilReady();
        const [job, full] = [await queue.add("flow", 0, { jobId: "50% {off}" }), await queue.add("flow", 0)];
        await vi.waitUntil(async () => (await job.getState()) === "scheduled", PATIENT);
        await queue.send(job.id, "other", 0, { key: "from-node" });
        await queue.send(full.id, "other");
        const { engine, release } = connect(connection);
        context.onTestFinished(release);
        await engine.command(["HSET", `emq:{${name}}:job:${full.id}:steps`, "buffered", "1000"]);
        expect(
          await call(
            ["send", ["50% {off}", "a", "żółw"], { key: "k" }],
            ["send", [job.id, "b", "again"], { key: "k" }],
            ["send", [job.id, "b", "again"], { key: "from-node" }],
            ["send", [job.id, "b"], {}],
            ["result", [job.id], {}],
            ["send", [job.id, "b"], {}],
            ["send", [4711, "b"], {}],
            ["send", ["JOB0Nb1VTbfnu4", "b"], {}],
            ["send", [full.id, "b"], {}],
            ["send", ["", "b"], {}],
            ["send", [job.id, "b"], { key: "" }],
          ),
        ).toEqual([
          "sent",
          "duplicate",
          "duplicate",
          "sent",
          [
            { name: "a", data: "żółw" },
            { name: "b", data: null },
          ],
          "finished",
          "gone",
          "gone",
          "full",
          "invalid_job_id",
          "invalid_name",
        ]);
      });

      it("leaves a message for the retry of a dead workflow", async (context) => {
        const { name, queue, call, closing } = setUp(connection, context);
        let isDown = true;
        const waits: Handler = (_, { step }) => (isDown ? Promise.reject(new Error("Down")) : step.wait("paid"));
        closing(new Worker(name, waits, { connection, attempts: 1, removeOnComplete: false }).on("failed", () => {}));
        const job = await queue.add("flow", 0);
        await vi.waitUntil(async () => (await job.getState()) === "dead", PATIENT);
        expect(await call(["send", [job.id, "paid", 5], {}])).toEqual(["kept"]);
        isDown = false;
        await queue.retry(job.id);
        expect(await call(["result", [job.id], {}])).toEqual([{ name: "paid", data: 5 }]);
      });

      it("runs flows across queues and skips the batch callback that does not apply", async (context) => {
        const [parents, children] = [setUp(connection, context), setUp(connection, context)];
        const flows = parents.closing(new FlowProducer({ connection }));
        const parent = { name: "total", queueName: parents.name, opts: { removeOnComplete: false } };
        const child = (name: string, data: number) => ({ name, data, queueName: children.name, opts: { backoff: 1 } });
        await flows.add({ ...parent, children: [child("flaky", 1), child("flaky", 2)] });
        await flows.addBatch({ jobs: [child("fatal", 0)], onSuccess: parent, onDeath: parent });
        parents.work();
        children.work();
        const completed = () => parents.queue.getJobs("completed");
        await vi.waitUntil(async () => (await completed()).length === 3, PATIENT);
        const results = await Promise.all((await completed()).map((job) => job.result()));
        expect(new Set(results)).toEqual(new Set([3, 0, undefined]));
      });

      it("records statistics", async (context) => {
        const { queue, work } = setUp(connection, context);
        const worker = work();
        await queue.addAndWait("flaky", 2, { opts: { backoff: 1 } });
        await queue.addAndWait("fatal", 0).catch(String);
        worker.kill("SIGTERM");
        await once(worker, "exit");
        expect((await queue.getStats()).total).toMatchObject({
          completed: 1,
          failed: 2,
          dead: 1,
          run: { count: 3 },
          wait: { count: 2 },
        });
      });

      it("stops a cancelled job, and requeues one at the shutdown deadline", async (context) => {
        const { queue, work, started } = setUp(connection, context);
        const worker = work({ shutdown_timeout: 0 });
        let log = "";
        worker.stderr.on("data", (text) => {
          log += String(text);
        });
        const cancelled = await started("stoppable");
        await queue.cancel(cancelled.id, "not needed");
        expect(await cancelled.result().catch(String)).toContain("was cancelled: not needed");
        const unfinished = await started("stoppable");
        worker.kill("SIGTERM");
        expect(await once(worker, "exit")).toEqual([0, null]);
        expect(await queue.getJob(unfinished.id)).toMatchObject({ state: "pending" });
        expect(log).not.toContain("is dead");
      });

      it("ends waiting, delayed and running jobs at their deadline", async (context) => {
        const { queue, work } = setUp(connection, context);
        // More than one call can end, so that the worker also claims overdue jobs.
        const late = await queue.addBulk(
          Array.from({ length: 60 }, () => ({ name: "stoppable", data: 0, opts: { deadline: 1 } })),
        );
        work();
        expect(await queue.addAndWait("flaky", 1, { opts: { deadline: "1h" } })).toBe(1);
        const delayed = await queue.add("echo", 0, { delay: "1h", deadline: "2h" });
        const retrying = await queue.add("flaky", 9, { deadline: "2s", backoff: { type: "fixed", delay: "1h" } });
        const running = await queue.add("hangs", 0, { deadline: "2s" });
        for (const job of [...late, retrying, running]) {
          expect(await job.result().catch(String)).toContain("deadline exceeded");
          const dead = await queue.getJob(job.id);
          expect([dead?.deathReason, dead?.progress === "started"]).toEqual(["deadline", false]);
        }
        expect(await queue.getState(delayed.id)).toBe("scheduled");
      });

      it("logs each death once, with its cause", async (context) => {
        const { queue, work } = setUp(connection, context);
        const deaths = [
          [await queue.add("echo", 0, { expireIn: 1, removeOnFail: true }), "expired"],
          [await queue.add("echo", 0, { deadline: 1 }), "deadline"],
          [await queue.add("flaky", 9, { attempts: 1 }), "failed"],
          [await queue.add("hangs", 0, { deadline: "3s" }), "deadline"],
        ] as const;
        let log = "";
        work().stderr.on("data", (text) => {
          log += String(text);
        });
        const lines = deaths.map(([{ id }, reason]) => `Job ${id} is dead (${reason})`).sort();
        await vi.waitFor(() => expect(log.match(/Job \w+ is dead \(\w+\)/g)?.sort()).toEqual(lines), PATIENT);
      });

      it("finishes a running job after SIGTERM", async (context) => {
        const { queue, work, started } = setUp(connection, context);
        const worker = work({ shutdown_timeout: 25 });
        const job = await started("hold");
        worker.kill("SIGTERM");
        await vi.waitUntil(async () => (await queue.workers()).length === 0, PATIENT);
        worker.stdin.write("\n");
        expect(await once(worker, "exit")).toEqual([0, null]);
        expect(await job.result()).toBe(1);
      });

      it("recovers a job after kill -9", async (context) => {
        const { work, started } = setUp(connection, context);
        const worker = work({ lease: 2 });
        const job = await started("hold");
        worker.kill("SIGKILL");
        work();
        expect(await job.result()).toBe(2);
      });
    },
  );
}

describe("a handler", { ...PATIENT, concurrent: true }, () => {
  const server = useServer({ tcp: true });

  it("shares one event loop if it is async, and is cancelled by its timeout", async (context) => {
    const { queue, work } = setUp(server().url, context);
    work();
    const outcome = (name: string, opts = {}) =>
      queue.addAndWait(name, 0, { opts: { attempts: 1, ...opts } }).catch(String);
    expect(await outcome("loops")).toBe(1);
    expect(await outcome("hangs", { timeout: 50 })).toContain("TimeoutError");
    expect(await outcome("exits")).toContain("SystemExit: 3");
    expect(await outcome("loops")).toBe(1);
  });

  it("can return an array type and half of a surrogate pair", async (context) => {
    const { queue, work } = setUp(server().url, context);
    work();
    const opts = { attempts: 1 };
    expect(await queue.addAndWait("vector", [0.5, 2], { opts })).toEqual([0.5, 2]);
    expect(await queue.addAndWait("echo", "🐢".slice(0, 1), { opts })).toEqual({ data: "\ud83d", lane: null });
  });

  // The peer has no main guard, so a fork server or a spawned child also reaches Worker.run().
  it.for(["fork", "forkserver", "spawn"])("can use multiprocessing with %s", async (method, context) => {
    const { queue, work } = setUp(server().url, context);
    work();
    expect(await queue.addAndWait("forks", method, { opts: { attempts: 1 } })).toEqual([-15, "invalid_option"]);
  });

  it("gets lease_lost from its calls after it lost the job, which uses no attempt", async (context) => {
    const { name, queue, work, started } = setUp(server().url, context);
    const worker = work();
    let codes = "";
    worker.stdout.on("data", (text) => (codes += String(text)));
    const job = await started("reports");
    const keys = ["active", `job:${job.id}`, "pending", ""].map((type) => `emq:{${name}}:${type}`);
    await queue.pause();
    await server().command("EVAL", readText("lua/job/giveback.lua"), "4", ...keys, job.id, "1");
    worker.stdin.write("\n");
    await expect.poll(() => codes, PATIENT).toBe("lease_lost\nlease_lost\n");
    await queue.resume();
    expect(await job.result()).toBe(2);
  });

  it("does not complete its job by returning early after it lost the lease", async (context) => {
    const { name, work, started } = setUp(server().url, context);
    const worker = work({ lease: 1 });
    const job = await started("stoppable");
    worker.kill("SIGSTOP");
    const keys = [`emq:{${name}}:`, `emq:{${name}}:pending`];
    await vi.waitUntil(async () => {
      await server().command("EVAL", readText("lua/job/maintain.lua"), "2", ...keys);
      return (await server().command("ZCARD", `emq:{${name}}:active`)) === 0;
    }, PATIENT);
    worker.kill("SIGCONT");
    expect(await job.result()).toBe(2);
  });
});

describe("a scheduler", PATIENT, () => {
  const server = useServer({ tcp: true });

  it("causes a warning if no process fires it", async (context) => {
    const { name, queue, work } = setUp(server().url, context);
    await queue.upsertJobScheduler("nightly", { pattern: "0 3 * * *" });
    await server().command("ZADD", `emq:{${name}}:cron`, "XX", "1000", "nightly");
    expect(String(await once(work().stderr, "data"))).toContain("scheduler is overdue");
  });
});

describe("the connection", PATIENT, () => {
  const server = useServer({ tcp: true });

  it("is restored, so that a running job is renewed and completed", async (context) => {
    const { name, work, started } = setUp(server().url, context);
    const worker = work();
    const job = await started("hold");
    await server().command("SCRIPT", "FLUSH");
    await server().command("CLIENT", "KILL", "TYPE", "normal");
    const leaseEnd = async () => Number(await server().command("ZSCORE", `emq:{${name}}:active`, job.id));
    const before = await leaseEnd();
    await vi.waitUntil(async () => (await leaseEnd()) > before, PATIENT);
    worker.stdin.write("\n");
    expect(await job.result()).toBe(1);
  });

  it("rejects another protocol version", async (context) => {
    const { call } = setUp(server().url, context);
    await server().command("SET", "{emq}:version", "echomq:3.0.0");
    expect(await call(["add", ["job", 0], {}])).toEqual(["fence"]);
  });
});

describe("trouble on the server's side", { ...PATIENT, concurrent: true }, () => {
  async function behindProxy(context: TestContext, query = "") {
    const server = await startServer({ tcp: true });
    const proxy = await startFaultProxy({ port: server.port });
    context.onTestFinished(() => proxy.close().then(() => server.stop()));
    return { server, proxy, env: { ECHOMQ_URL: proxy.url + query }, ...setUp(server.url, context) };
  }

  it.for([
    ["the newest", ""],
    ["the oldest", OLDEST_VALKEY],
  ])("a worker with %s valkey-py leaves a demoted primary", async ([, PYTHONPATH], context) => {
    const { server, proxy, env, name, queue, work, closing } = await behindProxy(context);
    work({}, { ...env, PYTHONPATH });
    expect(await queue.addAndWait("flaky", 1)).toBe(1);
    const promoted = await startServer({ tcp: true });
    context.onTestFinished(() => promoted.stop());
    await queue.close();
    proxy.target = { port: promoted.port };
    await server.command("REPLICAOF", "127.0.0.1", String(promoted.port));
    expect(await closing(new Queue(name, { connection: promoted.url })).addAndWait("total", 0)).toBe(0);
  });

  it("a claim whose reply never arrives is requeued without a stall", async (context) => {
    const { proxy, env, queue, work } = await behindProxy(context, "?commandTimeout=2000");
    const job = await queue.add("flaky", 1, { attempts: 1 });
    // The first call only learns that the script is not loaded.
    const seen = [];
    const when = ({ script }) => script === "TURN" && seen.push(script) === 2;
    const fault = proxy.inject({ does: "lose-reply", to: { when }, leaves: "silence" });
    work({ lease: 3600 }, env);
    expect([await job.result(), fault.struck]).toEqual([1, 1]);
  });

  it.for([
    ["a pause beyond its timeout", ["CLIENT", "PAUSE", "30000", "WRITE"], ["CLIENT", "UNPAUSE"]],
    [
      "a missing replica",
      ["CONFIG", "SET", "min-replicas-to-write", "1"],
      ["CONFIG", "SET", "min-replicas-to-write", "0"],
    ],
  ] as const)("a job that ends during %s completes, and the worker goes on", async ([, begin, end], context) => {
    const { server, env, queue, work, started } = await behindProxy(context, "?commandTimeout=2000");
    const worker = work({}, env);
    const job = await started("hold");
    const warned = once(worker.stderr, "data");
    await server.command(...begin);
    worker.stdin.write("\n");
    expect(String(await warned)).toContain("will be retried");
    await server.command(...end);
    expect([await job.result(), await queue.addAndWait("flaky", 1)]).toEqual([1, 1]);
  });

  it("a parent waits for its children's results instead of failing", async (context) => {
    const { server, proxy, env, name, queue, work, closing } = await behindProxy(context);
    const { job } = await closing(new FlowProducer({ connection: server.url })).add({
      name: "total",
      queueName: name,
      opts: { ...KEPT, attempts: 1 },
      children: [{ name: "flaky", data: 1, queueName: name }],
    });
    const fault = proxy.inject({ does: "lose-reply", to: { name: "HGETALL" }, leaves: "cut", times: 4 });
    work({}, env);
    expect([await job.result(), fault.struck > 1, await queue.getJobs("dead")]).toEqual([1, true, []]);
  });

  it("an add that valkey-py resends is stored once", async (context) => {
    const { proxy, name, queue } = await behindProxy(context);
    // This loads the script, so that the reply which is lost is that of an add that was stored.
    await queue.add("first", 0, { attempts: 2 });
    const fault = proxy.inject({ does: "lose-reply", to: { script: "ADMIT" }, leaves: "silence", times: 1 });
    const url = `${proxy.url}?retry_on_timeout=true&socket_timeout=2`;
    await run(PYTHON, ["-c", `from echomq import Queue; Queue("${name}", "${url}").add("second", 0)`]);
    expect([fault.struck, await queue.count()]).toEqual([1, 2]);
  });

  it("a message that valkey-py resends is delivered once", async (context) => {
    const { server, proxy, name, queue, closing } = await behindProxy(context);
    const job = await queue.add("flow", 0);
    // This loads the script, so that the reply which is lost is that of a message that was stored.
    await queue.send(job.id, "vote", "first");
    const fault = proxy.inject({ does: "lose-reply", to: { script: "SSEND" }, leaves: "silence", times: 1 });
    const url = `${proxy.url}?retry_on_timeout=true&socket_timeout=2`;
    const program = `from echomq import Queue; print(Queue("${name}", "${url}").send("${job.id}", "vote", "second"))`;
    const { stdout } = await run(PYTHON, ["-c", program]);
    await queue.send(job.id, "vote", "third");
    const votes: Handler = async (_, { step }) => [
      await step.wait("first", { for: "vote" }),
      await step.wait("second", { for: "vote" }),
      await step.wait("third", { for: "vote" }),
    ];
    closing(new Worker(name, votes, { connection: server.url }));
    expect(await job.result()).toMatchObject([{ data: "first" }, { data: "second" }, { data: "third" }]);
    expect([fault.struck, stdout.trim()]).toEqual([1, "sent"]);
  });
});

describe("a served folder whose reads fail for a while", () => {
  it("stores the outcome of a running job meanwhile, and costs no job and no attempt", async (context) => {
    const disk = new FailingDisk();
    const server = new ToolProcess(["serve", "--file", tempFolder(), "--fsync", "always", "--port", "0"], disk.env());
    const { queue, work, started } = setUp(await server.untilPrinted(/redis:\/\/[\d.]+:\d+(?=\D)/), context);
    const worker = work({ lease: 600 });
    const running = await started("hold");
    const values = ["a", "b", "c"].map(diskValue);
    const waiting = await queue.addBulk(values.map((data) => ({ name: "echo", data, opts: { attempts: 1 } })));
    disk.failAll();
    worker.stdin.write("\n");
    await expect.poll(() => queue.getState(running.id)).not.toBe("active");
    expect(await running.result()).toBe(1);
    await until(() => disk.failingMs > 3000, "the server no longer tries to read the jobs");
    expect(await queue.getJobCounts("pending", "active", "dead")).toEqual({ pending: 3, active: 0, dead: 0 });

    disk.recover();
    await expect.poll(() => queue.count()).toBe(0);
    expect(await Promise.all(waiting.map((job) => job.result()))).toEqual(values.map((data) => ({ data, lane: null })));
  });
});

describe("a connection string", PATIENT, () => {
  const script = `
import json, sys
from echomq import EchoMQError
from echomq.url import parse
def read(text):
    try:
        server = parse(text)
    except EchoMQError as error:
        return [error.code, "secret" in str(error)]
    get = server.options.get
    place = {"path": get("path")} if get("path") else {"host": get("host"), "port": get("port")}
    if server.addresses:
        place = [server.primary_name, [{"host": host, "port": port} for host, port in server.addresses]]
    return [place, get("db", 0), get("username"), get("password"), get("ssl_check_hostname")]
print(json.dumps([read(text) for text in sys.argv[1:]]))`;
  const read = async (texts: string[]): Promise<unknown> =>
    JSON.parse((await run(PYTHON, ["-c", script, ...texts])).stdout);

  it("means what it means in Node.js", async () => {
    const texts = [
      "redis://db.example.com/2?family=0&native=off&maxRetriesPerRequest=3&connectTimeout=500",
      "valkeys://ada:p%40ss%2525@[::1]:6380/1/",
      "redis://db?username=ada&password=a+b%2525&db=3&tls=true",
      "rediss://db?ssl_cert_reqs=CERT_NONE",
      "redis://db?ssl=True&client=ioredis&protocol=3",
      "redis://db:6380?password=p@ss?",
      "redis+tls://:secret@db",
      'export REDIS_URL="tcp://db:1"\n',
      "# production\nredis://db # primary",
      "localhost",
      "6380",
      "ada:secret@db:6380/4",
      "/run/valkey.sock",
      "unix:/run/valkey.sock?db=1",
      "unix://ada:secret@/run/valkey.sock",
      "redis-cli --tls -u redis://default:secret@db:6379",
      "$ valkey-cli -h ::1 -p 1 \\\n -a 'two words' -n 5 --tls --insecure",
      "cache.example.net,password=abc=,ssl=True,abortConnect=False",
      "valkey-cluster://a:1,b,[::1]:3,[::1]",
      "rediss-cluster://ada:p%40ss@a:1,b:2/0?connectTimeout=500",
      "redis-cluster://a:1/?password=a+b&tls=true",
      "valkeys-cluster://a?ssl_cert_reqs=none&db=0",
      "redis-cli -c",
      "redis-cli -c -h ::1 -p 7000 -a secret --tls",
      "valkey-cli -u rediss://:secret@a:7000 -c",
      "valkey-sentinel://a,b:2,[::1]/main",
      "ECHOMQ_URL='redis-sentinel://ada:secret@a:1,b:2/my%2Fprimary/3'",
      "valkeys-sentinel://:secret@a/main/?db=2&offline=fail",
      "rediss-sentinel://a/0/1",
    ];
    const inNode = texts.map((text) => {
      const options = Object.entries(normalizeConnection(text)).filter(([name]) => !/^(?:native|offline)$/.test(name));
      const { db, username, password, tls, cluster, sentinel, ...rest } = parseConnection(Object.fromEntries(options));
      const place = (cluster ?? sentinel) ? [sentinel?.name ?? "", cluster ?? sentinel?.sentinels] : rest.place;
      return [place, db, username ?? null, password ?? null, tls ? tls["rejectUnauthorized"] !== false : null];
    });
    expect(await read(texts)).toEqual(inNode);
  });

  it("takes the parameters of the valkey package", async () => {
    const program = `
from echomq.url import parse
options = parse("redis://db?client_name=api@web-1&socket_keepalive=false&socket_timeout=3&max_connections=5").options
print(*map(options.get, ("client_name", "socket_keepalive", "socket_timeout", "max_connections")))`;
    expect((await run(PYTHON, ["-c", program])).stdout.trim()).toBe("api@web-1 False 3.0 5");
  });

  it("cannot set a command timeout that an idle worker's wait for jobs would exceed", async () => {
    const program = `
from echomq.url import parse
for ms in (500, 2500):
    print(parse(f"redis://db?commandTimeout={ms}").options["socket_timeout"])`;
    expect((await run(PYTHON, ["-c", program])).stdout.trim().split("\n").map(Number)).toEqual([2, 2.5]);
  });

  it("is rejected at once if Python cannot use it, without showing the password", async () => {
    const texts = [
      "memory:",
      "valkey-cluster://:secret@a:1,b:2/1",
      "valkey-cluster://:secret@a:1,,b:2",
      "valkey-cluster://:secret@a:65536",
      "valkey-cluster://ada:secret/x@a:1",
      "valkey-cluster://ada:12?secret@a:1",
      "valkey-cluster://ada:12?secret=x@a:1",
      "valkey-cluster://a:1?sentinelPassword=secret",
      "valkey-sentinel://:secret@a:1",
      "valkey-sentinel://ada:12/secret@a:1/main",
      "valkey-sentinel://ada:12#secret@a:1/main",
      "valkey-sentinel://a/main?sentinelPassword=ab&secret=1",
      "valkey-sentinel://:secret@a/main/one",
      "valkey-sentinel://:secret@a/main?sentinelTls=maybe",
      "redis://:secret@a:1,b:2",
      "redis-cli -c -a secret -n 1",
      "redis://:secret/x@db",
      "redis://:secret#x@db",
      "redis://:?secret@db:6380/0",
      "redis://:6380?secret@db",
      "rediss://ada:?secret==@db",
      "tls://:12?secret=x@db",
      "redis://ada:p@ss?secret@db",
      ":?secret@db:6380",
      "redis://db?password=ab&secret=1",
      "unix://:?secret@/run/valkey.sock",
      "redis://:secret@db?colour=red",
      "redis://:secret@db?db=one",
      "redis://:secret@db?tls=maybe",
      "A=redis://:secret@db\nB=1",
    ];
    expect(await read(texts)).toEqual(texts.map(() => ["invalid_connection", false]));
  });

  it.for([
    ["memory:", "memory: stores"],
    ["file:./jobs", "file: stores"],
    ["redis://db?password=secret&durability=1", "durability"],
    ["valkey-sentinel://:secret@a/main?durability.replicas=1", "durability"],
    ["valkey-cluster://a?natMap=1", "natMap"],
    ["redis://db?wireVersion=echomq:3.0.0", "shared mode"],
    ["redis://db?isReadonly=true", "isReadonly"],
  ])("%s is rejected with the name of what Python lacks", async ([text, name]) => {
    const program = "import sys, echomq; echomq.Queue('q', sys.argv[1])";
    await expect(run(PYTHON, ["-c", program, text])).rejects.toThrow(`Python does not support ${name}`);
  });
});

it("accepts a TLS certificate only for the host that it names", PATIENT, async (context) => {
  const authority = createAuthority();
  context.onTestFinished(() => authority.remove());
  const add = async (certificate, query) => {
    const server = await startServer({ tcp: true, tls: { ...authority, asksClients: false, ...certificate } });
    context.onTestFinished(() => server.stop());
    const script = `from echomq import Queue; Queue("mail", "${server.url}?${query}").add("job", 0)`;
    return run(PYTHON, ["-c", script]).then(() => "added", String);
  };
  const trusted = `ssl_ca_certs=${authority.caPath}`;
  // Python's default context would reject the test's authority, which has no key usage.
  expect(await add(authority.server, trusted)).toBe("added");
  expect(await add(authority.client, trusted)).toContain("certificate is not valid for '127.0.0.1'");
  expect(await add(authority.client, "ssl_cert_reqs=none")).toBe("added");
  expect(await add(authority.server, `${trusted}&ssl_ciphers=nonsense`)).toContain("No cipher can be selected");
  expect(await add(authority.server, `${trusted}&ssl_min_version=1`)).toContain("not a valid TLSVersion");
  const mutual = { ...authority.server, asksClients: true };
  const own = `ssl_certfile=${authority.client.certPath}&ssl_keyfile=${authority.client.keyPath}`;
  expect(await add(mutual, `${trusted}&${own}`)).toBe("added");
  expect(await add(mutual, `${trusted}&offline=fail`)).toContain("ConnectionError");
});

describe.skipIf(whyNoNative())(withReason("the native module", whyNoNative()), PATIENT, () => {
  const server = useServer({ tcp: true, args: ["--loadmodule", nativeModule()] });

  it("is used instead of scripts", async (context) => {
    await setUp(server().url, context).call(["add", ["job", 0], {}]);
    expect(await server().command("INFO", "commandstats")).toMatch(/emq\.admit:calls=1/i);
  });
});
