/** How names, IDs, options, errors and connections are translated between BullMQ and EchoMQ. Nothing connects. */

import { join } from "node:path";
import type { JobsOptions } from "bullmq";
import { describe, expect, it } from "vitest";
import { PRIORITY_MAX } from "../../../../src/core/support/defaults.ts";
import { warnOfDatabase, warnOfSelect } from "../../../../src/integrations/bullmq/bypass-warnings.ts";
import { connectionOf, isClientOpen, withTimeouts } from "../../../../src/integrations/bullmq/connection-options.ts";
import { jobError, translateError } from "../../../../src/integrations/bullmq/errors.ts";
import { createBackend, migrateFromBullMQ } from "../../../../src/integrations/bullmq/index.ts";
import { addStep, jobJsonOf, priorityOf } from "../../../../src/integrations/bullmq/job-record.ts";
import { shortDedupId, shortJobId } from "../../../../src/integrations/bullmq/long-ids.ts";
import * as names from "../../../../src/integrations/bullmq/names.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { DAMAGED_VALUE } from "../../../../src/protocol/damaged-value.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { suiteFolder } from "../../../support/temp-folder.ts";

const ID = "JOB0NgWEfAEJfs";

describe("names", () => {
  it.each([
    ["bull:mail", "mail"],
    ["bull:emq", "bull:emq"],
    ["bull:a:b", "bull:a:b"],
    ["shop:mail", "shop:mail"],
    ["bull:{mail}", "%7Bmail%7D"],
    ["{shop}:%7B\0", "%7Bshop%7D:%257B%00"],
  ])("BullMQ's queue %j is %j, and back", (qualified, own) => {
    expect([names.queueNameOf(qualified), names.qualifiedNameOf(own)]).toEqual([own, qualified]);
  });

  it.each([
    ["12", "%id:12"],
    ["a{", "%id:a%7B"],
    [ID, ID],
  ])("the job ID %j has the reference %j, and back", (id, ref) => {
    expect([names.refOf(id), names.jobIdOf(ref)]).toEqual([ref, id]);
  });

  it("an ID that no job can have refers to no job", () => {
    expect([names.refOf(""), names.refOf("\ud800")]).toEqual(["-", "-"]);
  });

  it.each([
    ["bull:mail:1", "bull", "mail", "1"],
    ["a:b:mail:1", "a:b", "mail", "1"],
    ["bull:mail:repeat:a:b:17", "bull", "mail", "repeat:a:b:17"],
    ["nothing", "", "", ""],
  ])("the job key %j is split", (key, prefix, queueName, id) => {
    expect(names.splitJobKey(key)).toEqual({ prefix, queueName, id });
  });

  it.each([
    ["fp\0", `bull:main:${ID}`],
    ["fp\0shop:other\0JOB00000000001\0a key", "shop:other:JOB00000000001"],
  ])("a child that EchoMQ's own flow stored as %j has the key %j", (entry, key) => {
    expect(names.childKeyOf(entry, ID, "main")).toBe(key);
  });

  it.each([
    ["x".repeat(256), true, false],
    ["x".repeat(257), true, true],
    [`${"x".repeat(255)}%`, true, false],
    [`%${"x".repeat(249)}`, false, false],
    [`%${"x".repeat(250)}`, true, true],
  ])("long ID %# is shortened only where it does not fit", (id, asJobId, asDeduplicationId) => {
    expect([shortJobId(id) !== id, shortDedupId(id) !== id]).toEqual([asJobId, asDeduplicationId]);
  });
});

describe("job options", () => {
  const storedText = (opts: JobsOptions) => addStep(ID, "a", { name: "n", data: "{}", opts, timestamp: 7 })[5]!;

  it.each<[JobsOptions, object]>([
    [{ attempts: 0 }, { attempts: 1, bullmq: [7] }],
    [
      { attempts: 1, backoff: 5 },
      { attempts: 1, bullmq: [7, { attempts: 1, backoff: 5 }] },
    ],
    [{ attempts: 2 }, { attempts: 2, backoff: 0, bullmq: [7] }],
    [
      { attempts: 2, backoff: 5, keepLogs: 0, jobId: "a" },
      { attempts: 2, backoff: 5, keepLogs: 0, jobId: "a", bullmq: [7] },
    ],
    [
      { attempts: 0, removeOnComplete: 0, removeOnFail: true },
      { attempts: 1, removeOnComplete: 0, removeOnFail: true, bullmq: [7] },
    ],
    [
      { attempts: 0, lifo: true, priority: 2 },
      { attempts: 1, bullmq: [7, { lifo: true, priority: 2 }] },
    ],
    [
      { attempts: 0, removeOnComplete: { age: 1.5, count: 2 }, removeOnFail: { count: 3 } },
      { attempts: 1, removeOnComplete: { age: 1500, count: 2 }, removeOnFail: { count: 3 }, bullmq: expect.any(Array) },
    ],
  ])("%j are stored as an EchoMQ worker needs them, and read back unchanged", (opts, stored) => {
    expect(JSON.parse(storedText(opts))).toEqual(stored);
    expect(jobJsonOf({ id: ID, opts: storedText(opts) }, "main").opts).toStrictEqual(opts);
  });

  it.each([
    [undefined, { attempts: 10, backoff: { type: "exponential", delay: 5000, cap: 86_400_000, jitter: 0.5 } }],
    ["{", { attempts: 10, backoff: { type: "exponential", delay: 5000, cap: 86_400_000, jitter: 0.5 } }],
    [
      '{"attempts":1,"backoff":0,"keepLogs":4,"jobId":"a","removeOnComplete":{"age":1500},"removeOnFail":null}',
      { attempts: 1, backoff: 0, keepLogs: 4, jobId: "a", removeOnComplete: { age: 2 }, removeOnFail: null },
    ],
  ])("%j from EchoMQ's own Queue keep EchoMQ's defaults", (opts, expected) => {
    expect(jobJsonOf({ id: ID, ...(opts && { opts }) }, "main").opts).toEqual(expected);
  });

  it.each([
    [14, { type: "exponential", delay: 5000 }],
    [15, { type: "fixed", delay: 86_400_000, jitter: 0.5 }],
  ])("from EchoMQ's own Queue keep the cap of their backoff after %i failures", (failures, backoff) => {
    const job = { id: ID, opts: '{"attempts":25}', attempts: String(failures + 1), state: "active" };
    expect(jobJsonOf(job, "main").opts.backoff).toMatchObject(backoff);
  });

  it.each([
    [{}, { id: ID, name: "default", data: "{}", progress: 0, delay: 0, priority: 0, deferredFailure: undefined }],
    [
      { opts: '{"bullmq":[7]}', payload: "raw", worker: "" },
      { name: "", data: "raw", timestamp: 7, processedBy: undefined },
    ],
    [{ payload: "raw" }, { data: "{}", deferredFailure: expect.stringContaining("not JSON") }],
    [
      { payload: "null", progress: "half" },
      { data: "null", progress: 0, deferredFailure: undefined },
    ],
    [
      { state: "active", attempts: "9", stalled: "1", deferred: "2", starts_from: "3" },
      { attemptsMade: 5, attemptsStarted: 6, stalledCounter: 1 },
    ],
    [{ attempts: "1", deferred: "2" }, { attemptsMade: 0 }],
  ])("a job with the fields %j reads as %j", (fields, expected) => {
    expect(jobJsonOf({ id: ID, ...fields }, "main")).toMatchObject(expected);
  });

  it("a priority is whole and within the limit", () => {
    expect([undefined, -1, PRIORITY_MAX + 0.5].map(priorityOf)).toEqual(["0", "0", String(PRIORITY_MAX)]);
    expect(() => priorityOf(PRIORITY_MAX + 1)).toThrow("Priority should be between");
  });
});

describe("errors", () => {
  it("keep an unknown reason in their message", () => {
    const error = jobError("changed", { command: "promote", jobId: "a" });
    expect(error).toMatchObject({ name: "Error", code: 0, message: "promote failed for job a: changed" });
  });

  it.each(["timeout", "disconnected", "server_busy", "closed"] as const)(
    "%s becomes BullMQ's closed connection",
    (code) => {
      const cause = new EchoMQError(code, "no");
      expect(translateError(cause)).toMatchObject({ message: "Connection is closed.", code, cause });
    },
  );

  it.each([new EchoMQError("auth", "no"), Object.assign(new Error("no"), { code: "closed" })])("%s stays", (error) => {
    expect(translateError(error)).toBe(error);
  });
});

describe("connection options", () => {
  const client = (fields: object) => ({ duplicate: () => undefined, ...fields });
  const sentinel = { sentinels: [{ host: "s" }], name: "m", sentinelUsername: "u", sentinelPassword: "p" };
  const access = { username: "u", password: "p", tls: { ca: "c" }, natMap: { a: 1 } };

  it.each([
    ["redis://a", "redis://a"],
    [{ url: "redis://a", path: "/s", host: "b" }, { url: "redis://a" }],
    [{ path: "/s", host: "b" }, { path: "/s" }],
    [
      { ...sentinel, host: "b", sentinelTLS: { ca: "c" } },
      { ...sentinel, sentinelTls: { ca: "c" } },
    ],
    [{ ...sentinel, sentinelTLS: null }, sentinel],
    [
      { ...access, host: "a", port: 1, db: "0", connectTimeout: 9, enableOfflineQueue: false },
      { ...access, host: "a", port: 1, connectTimeoutMs: 9, offline: "fail" },
    ],
    [
      { host: "a", port: 1, connectTimeout: 0, enableOfflineQueue: true },
      { host: "a", port: 1 },
    ],
    [client({ options: { url: "redis://a" }, isCluster: true }), { url: "redis://a" }],
    [client({ options: { path: "/s" }, startupNodes: [1] }), { path: "/s" }],
    [
      client({
        isCluster: true,
        startupNodes: [1, "rediss://a:2", "b", { host: "c" }, { port: 3 }],
        options: { natMap: { a: 1 } },
      }),
      {
        natMap: { a: 1 },
        cluster: [
          { host: "127.0.0.1", port: 1 },
          { host: "a", port: 2 },
          { host: "b", port: 6379 },
          { host: "c", port: 6379 },
          { host: "127.0.0.1", port: 3 },
        ],
      },
    ],
  ])("%j are translated", (given, expected) => {
    expect(connectionOf(given)).toEqual(expected);
  });

  it.each([client({}), client({ options: { port: 1 } }), { host: "a", Connector: Object }])(
    "%j is unsupported",
    (given) => {
      expect(() => connectionOf(given)).toThrow(expect.objectContaining({ code: "unsupported" }));
    },
  );

  it.each(["memory:", "file:/a", { url: "file:/a" }, client({}), { act: () => undefined }])(
    "%j gets no timeout",
    (given) => {
      expect(withTimeouts(given as never, { isWorker: true })).toBe(given);
    },
  );

  it("a client is open until the application closes it", () => {
    const clients = [
      client({ status: "ready" }),
      client({ isOpen: true }),
      client({ status: "end" }),
      client({ isOpen: false }),
    ];
    expect([...clients, {}, undefined].map(isClientOpen)).toEqual([true, true, false, false, false, false]);
  });

  it.each([
    [{ options: { database: 2 } }, "database 2, but its queues use database 0"],
    [{ database: 2, db: 3 }, "database 2, but its queues use database 3"],
    [{ database: 2, url: "redis://a/12" }, "database 2, but its queues use database 12"],
    [{ database: 12, url: "redis://a:1/12?x=1" }, undefined],
    [{ database: 2, url: "redis://a?x=1&db=2" }, undefined],
    [{ database: "0" }, undefined],
    [{ options: { db: 2 }, condition: { select: 0 } }, "its queues use database 2"],
    [{ options: { db: "2" }, condition: { select: 2 } }, undefined],
    [{ condition: { select: 1 } }, "its queues use database 0"],
    [undefined, undefined],
  ])("a client with %j warns only of a database that is not used", (connection, text) => {
    const ports = createTestPorts();
    expect(warnOfSelect(connection, ports) || warnOfDatabase(connection, ports)).toBe(text !== undefined);
    const fields = { code: expect.stringMatching(/^bullmq_(?:database|select)_ignored$/) };
    expect(ports.logger.lines).toMatchObject(text ? [{ message: expect.stringContaining(text), fields }] : []);
  });

  it("createBackend rejects an unknown option", () => {
    expect(() => createBackend({ conection: "memory:" } as never)).toThrow(/createBackend.*connection/s);
  });
});

describe("the options of migrateFromBullMQ", () => {
  const folder = suiteFolder();
  const from = { path: join(folder, "none.sock") };
  /** An aborted signal ends the call after its checks, and before it connects. */
  const start = (options: object) => migrateFromBullMQ({ from, signal: AbortSignal.abort("valid"), ...options });

  it.each([
    { from: null },
    { from: true },
    { from: " " },
    { from: " MEMORY:a" },
    { from: "file:a" },
    { to: " " },
    { queues: ["a", 1] },
    { prefixes: [] },
  ])("reject %j", async (options) => {
    await expect(start(options)).rejects.toMatchObject({ code: "invalid_option" });
  });

  it("accept a URL, a folder as the target, lists of names and all prefixes", async () => {
    const given = [
      { from: `unix://${from.path}`, to: `file:${folder}` },
      { prefixes: "all" },
      { prefixes: ["a"], queues: ["b"] },
    ];
    for (const options of given) await expect(start(options)).rejects.toBe("valid");
    await expect(start({ queue: "a" })).rejects.toThrow("migrateFromBullMQ");
  });
});

it.each(["payload", "opts"])("gives a job whose %s a folder has lost to BullMQ as one that must fail", (field) => {
  const job = { id: "JOB04s4VZLyESn", payload: '{"amount":5}', opts: '{"bullmq":[1]}', [field]: DAMAGED_VALUE };
  expect(jobJsonOf(job, "mail")).toMatchObject({ data: "{}", deferredFailure: expect.stringContaining("damaged") });
});
