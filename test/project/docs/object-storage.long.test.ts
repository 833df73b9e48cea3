/** The object storage recipe, against a real S3-compatible server. */

import { createHash, randomBytes } from "node:crypto";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { type Codec, type Context, Queue, Worker } from "../../../src/index.ts";
import { json, withCompression, withEncryption } from "../../../src/integrations/codec/index.ts";
import { startGarage, type TestBucket } from "../../support/server/start-garage.ts";
import { startServer, type TestServer } from "../../support/server/start-server.ts";
import { until } from "../../support/until.ts";
import { loadRecipe } from "./load-recipe.ts";

interface Recipe {
  readonly request: (method: string, path: string, init?: RequestInit) => Promise<Uint8Array>;
  readonly withObjectStorage: (codec: Codec, options: { onFailure: "throw" | "inline" }) => Codec;
}

let bucket: TestBucket;
let server: TestServer;
beforeAll(async () => {
  [bucket, server] = await Promise.all([startGarage(), startServer()]);
});
afterAll(async () => void (await Promise.all([bucket.stop(), server.stop()])));
beforeEach(() => {
  for (const [name, value] of Object.entries({ ...bucket.env, ECHOMQ_URL: server.url })) vi.stubEnv(name, value);
});
afterEach(() => void vi.unstubAllEnvs().restoreAllMocks());

const large = () => randomBytes(100_000).toString("hex");
const keyOf = (value: unknown) => `jobs/${createHash("sha256").update(JSON.stringify(value)).digest("hex")}`;

async function setup(name: string, inner = json) {
  const part = { before: "const defineDocuments", names: ["request", "withObjectStorage"] };
  const { request, withObjectStorage } = await loadRecipe<Recipe>("object-storage", part);
  const defaultJobOptions = { attempts: 2, backoff: 1, removeOnComplete: false };
  const queue = new Queue(name, { codec: withObjectStorage(inner, { onFailure: "throw" }), defaultJobOptions });
  onTestFinished(() => queue.close());
  const work = (handler: (job: { data: unknown }, context: Context) => unknown) => {
    const worker = new Worker(name, handler, { codec: withObjectStorage(inner, { onFailure: "inline" }) });
    onTestFinished(() => worker.close());
    return worker.on("error", () => {});
  };
  const field = async (id: string, name: string) => await server.command("HGET", `emq:{${queue.name}}:job:${id}`, name);
  return { queue, request, work, field };
}

/** Makes requests of one method fail as they do when the bucket is unreachable. */
function failRequests(method: string, isFailing = () => true) {
  const real = globalThis.fetch;
  return vi
    .spyOn(globalThis, "fetch")
    .mockImplementation((request) =>
      (request as Request).method === method && isFailing()
        ? Promise.reject(new TypeError("fetch failed"))
        : real(request),
    );
}

it("prints the documented output and sets the lifecycle rule", async () => {
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await loadRecipe("object-storage");
  expect(log.mock.calls).toEqual([[1_000_007]]);
  const { request } = await setup("rule");
  expect(Buffer.from(await request("GET", "?lifecycle")).toString()).toMatch(/jobs\/.*<Days>30<\/Days>/);
});

it.for([
  ["plain", json],
  ["wrapped", withEncryption(withCompression(json), { keys: [{ id: "k", key: randomBytes(32) }], required: true })],
] as const)("keeps %s data, step results and results out of the server", async ([name, inner]) => {
  const { queue, work } = await setup(name, inner);
  const [data, rendered] = [large(), large()];
  const render = vi.fn(() => rendered);
  work(async (job, { step }) => {
    const text = await step.run("render", render);
    await step.wait("go");
    return [job.data, text];
  });
  const storedBytes = async () => {
    const keys = (await server.command("KEYS", `emq:{${name}}:job:*`)) as string[];
    const sizes = await Promise.all(keys.map((key) => server.command("MEMORY", "USAGE", key, "SAMPLES", "0")));
    return sizes.reduce((sum: number, size) => sum + Number(size), 0);
  };
  const { id } = await queue.add("a", data);
  await until(async () => (await queue.getJobCounts("scheduled")).scheduled === 1);
  expect(await storedBytes()).toBeLessThan(4000);
  await queue.send(id, "go");
  expect(await queue.result(id)).toEqual([data, rendered]);
  expect([await storedBytes(), render.mock.calls.length]).toEqual([expect.toSatisfy((size) => size < 4000), 1]);
});

it("needs no bucket for a small value, and stores no job if an upload fails", async () => {
  const { queue } = await setup("refused");
  failRequests("PUT");
  await queue.add("a", "small");
  await expect(queue.add("a", large())).rejects.toThrow("fetch failed");
  expect(await queue.count()).toBe(1);
});

it("keeps results in the queue while uploads fail", async () => {
  const { queue, work } = await setup("inline");
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  failRequests("PUT");
  const rendered = large();
  work((_, { step }) => step.run("render", () => rendered));
  expect(await queue.addAndWait("a", {})).toBe(rendered);
  // Connections that earlier test files left in this thread warn on the same console.
  expect(warn.mock.calls.filter(([text]) => String(text).startsWith("The upload failed"))).toHaveLength(2);
});

it.for(["data", "step result"])("retries a job whose %s could not be downloaded, and repeats no step", async (what) => {
  const { queue, work } = await setup(`download of ${what}`);
  let failures = 1;
  failRequests("GET", () => failures-- > 0);
  const render = vi.fn(large);
  work(async (_, { step }) => (await step.run("render", render)).length);
  expect(await queue.addAndWait("a", what === "data" ? large() : {})).toBe(200_000);
  expect([failures < 0, render.mock.calls.length]).toEqual([true, 1]);
});

it("shares an object between equal jobs, names it if it is missing or modified, and runs once it is back", async () => {
  const { queue, request, work, field } = await setup("deleted");
  const data = large();
  const [first, second] = [await queue.add("a", data), await queue.add("a", data)];
  expect(await field(first.id, "payload")).toBe(await field(second.id, "payload"));
  await request("DELETE", keyOf(data));
  work((job) => job.data === data);
  await until(async () => (await queue.getJobCounts("dead")).dead === 2);
  expect(await field(first.id, "last_error")).toContain(`${keyOf(data)}: HTTP 404`);
  await request("PUT", keyOf(data), { body: '"other"' });
  await first.retry();
  await until(async () => String(await field(first.id, "last_error")).includes("was modified"));
  await request("PUT", keyOf(data), { body: JSON.stringify(data) });
  await second.retry();
  expect(await queue.result(second.id)).toBe(true);
});
