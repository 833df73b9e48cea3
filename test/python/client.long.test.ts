/** Installs the Python client with pip and exchanges jobs with it on each kind of server. */

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, describe, expect, it, type TestContext, vi } from "vitest";
import ids from "../../spec/ids.json" with { type: "json" };
import { bytes } from "../../src/features/payload/payload-codec.ts";
import { FlowProducer, Queue, Worker } from "../../src/index.ts";
import { createAuthority } from "../server/certificates.ts";
import { nativeModule, whyNoNative } from "../server/native-module.ts";
import { startServed } from "../server/start-served.ts";
import { startServer } from "../server/start-server.ts";
import { useServer } from "../server/use-server.ts";
import { readText, root } from "../tidy/repository.ts";

const run = promisify(execFile);
const CLIENT = join(root, "clients/python");
const PEER = join(root, "test/python/peer.py");
const VENV = join(root, "node_modules/.cache/echomq/python");
const PYTHON = join(VENV, "bin/python");
const PATIENT = { timeout: 60_000 };
const KEPT = { keepResult: 120_000 };

beforeAll(async () => {
  await run("python3", ["-m", "venv", VENV]);
  await run(PYTHON, ["-m", "pip", "install", "--quiet", `${CLIENT}[dev]`]);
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
  const work = (options = {}) => {
    const child = spawn(PYTHON, [PEER, "work", name, JSON.stringify(options)], { env });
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

it.each([
  ["ruff", "check", "--no-cache"],
  ["ruff", "format", "--check", "--no-cache"],
  ["mypy", "--strict", "--cache-dir", join(VENV, "mypy")],
])("passes %s %s", { timeout: 180_000 }, async (...command) => {
  const checked = run(PYTHON, ["-m", ...command, "echomq", PEER], { cwd: CLIENT });
  expect(
    await checked.then(
      () => "",
      (error: Error & { stdout: string }) => error.message + error.stdout,
    ),
  ).toBe("");
});

it("generates the IDs of the test vectors", PATIENT, async () => {
  const prints = ids.vectors.valid.map(({ unixMs, counter }) => `print(job_id(${unixMs}, ${counter}))`);
  const { stdout } = await run(PYTHON, ["-c", ["from echomq.ids import job_id", ...prints].join("\n")]);
  expect(stdout.trim().split("\n")).toEqual(ids.vectors.valid.map(({ id }) => id));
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
  describe.skipIf(kind === "module" && whyNoNative())(`on ${kind}`, { ...PATIENT, concurrent: true }, () => {
    let connection = "";
    beforeAll(async () => {
      const server = await start();
      connection = server.url;
      return () => server.stop();
    }, 420_000);

    it("runs jobs from Node.js according to their options", async (context) => {
      const { queue, work } = setUp(connection, context);
      work({ concurrency: 4 });
      const outcome = (name: string, data: unknown, opts = {}) => queue.addAndWait(name, data, { opts }).catch(String);
      expect(await outcome("echo", "żółw 🐢", { lane: "acme", delay: 50 })).toEqual({ data: "żółw 🐢", lane: "acme" });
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

    it("stops a cancelled job, and requeues one at the shutdown deadline", async (context) => {
      const { queue, work, started } = setUp(connection, context);
      const worker = work({ shutdown_timeout: 0 });
      const cancelled = await started("stoppable");
      await queue.cancel(cancelled.id, "not needed");
      expect(await cancelled.result().catch(String)).toContain("is dead: not needed");
      const unfinished = await started("stoppable");
      worker.kill("SIGTERM");
      expect(await once(worker, "exit")).toEqual([0, null]);
      expect(await queue.getJob(unfinished.id)).toMatchObject({ state: "pending" });
    });

    it("finishes a running job after SIGTERM", async (context) => {
      const { queue, work, started } = setUp(connection, context);
      const worker = work();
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
  });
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

  it("can return an array type and half of a surrogate pair, and survives rejected progress", async (context) => {
    const { queue, work } = setUp(server().url, context);
    work();
    const opts = { attempts: 1 };
    expect(await queue.addAndWait("vector", [0.5, 2], { opts })).toEqual([0.5, 2]);
    expect(await queue.addAndWait("echo", "🐢".slice(0, 1), { opts })).toEqual({ data: "\ud83d", lane: null });
    expect(await queue.addAndWait("reports", 0, { opts })).toBe(1);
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

it("accepts a TLS certificate only for the host that it names", PATIENT, async (context) => {
  const authority = createAuthority();
  context.onTestFinished(() => authority.remove());
  const add = async (certificate, query) => {
    const server = await startServer({ tcp: true, tls: { ...authority, ...certificate, asksClients: false } });
    context.onTestFinished(() => server.stop());
    const script = `from echomq import Queue; Queue("mail", "${server.url}?${query}").add("job", 0)`;
    return run(PYTHON, ["-c", script]).then(() => "added", String);
  };
  const trusted = `ssl_ca_certs=${authority.caPath}`;
  expect(await add(authority.server, trusted)).toBe("added");
  expect(await add(authority.client, trusted)).toContain("certificate is not valid for '127.0.0.1'");
  expect(await add(authority.client, "ssl_cert_reqs=none")).toBe("added");
});

describe.skipIf(whyNoNative())("the native module", PATIENT, () => {
  const server = useServer({ tcp: true, args: ["--loadmodule", nativeModule()] });

  it("is used instead of scripts", async (context) => {
    await setUp(server().url, context).call(["add", ["job", 0], {}]);
    expect(await server().command("INFO", "commandstats")).toMatch(/emq\.admit:calls=1/i);
  });
});
