/** A job's `timeout` limits its own code. The time that its steps wait for a slow server does not count. */

import { expect, it, onTestFinished } from "vitest";
import * as api from "../../../../../src/index.ts";
import { createTestWorld } from "../../../../../src/integrations/testing/index.ts";
import { SimulatedProcess } from "../../../../checkers/guarantees/simulated-process.ts";
import { effectLog } from "../step-world.ts";

const TIMEOUT_MS = 100;
const never = () => new Promise<never>(() => {});

/** Starts an order on a worker whose every command takes `latencyMs`. */
async function startOrder(latencyMs: number, order: api.Handler, options: api.WorkerOptions = {}) {
  const world = createTestWorld();
  const { connection } = new SimulatedProcess({ api, engine: world.connection, latencyMs, number: 1 });
  const worker = new api.Worker("shop", order, { connection, timeout: TIMEOUT_MS, backoff: 0, ...options });
  const failures: unknown[] = [];
  worker.on("failed", (_, error) => failures.push((error as api.EchoMQError).code));
  onTestFinished(async () => {
    await Promise.all([worker.close(), world.clock.advance("1m")]);
    await world.close();
  });
  const queue = world.queue("shop", { codec: options.codec });
  const { id } = await queue.add("order", {});
  await world.clock.advance("30s");
  return { clock: world.clock, queue, id, failures };
}

it.each([30, 60, 250])("a cancelled order is refunded at once if each command takes %i ms", async (latencyMs) => {
  const { done, effect } = effectLog();
  const { clock, queue, id, failures } = await startOrder(latencyMs, async (_, { step }) => {
    await step.run("charge", effect("charge"), { undo: effect("refund") });
    await step.wait("approve");
  });
  await queue.cancel(id);
  await clock.advance("30s");
  expect({ done, failures }).toEqual({ done: ["charge", "refund"], failures: ["cancelled"] });
  expect(await queue.getJob(id)).toMatchObject({ deathReason: "cancelled", cleanUp: "done" });
});

it("an order is refunded although cancelling its children takes longer than its timeout", async () => {
  const { done, effect } = effectLog();
  const parcels = Array.from({ length: 200 }, (_, at) => [`p${at}`, { queueName: "parcels", name: "ship" }] as const);
  const { clock, queue, id, failures } = await startOrder(8, async (_, { step, children }) => {
    await step.run("charge", effect("charge"), { undo: effect("refund") });
    await children.run(Object.fromEntries(parcels));
  });
  expect(failures).toEqual([]);
  await queue.cancel(id);
  await clock.advance("30s");
  expect({ done, failures }).toEqual({ done: ["charge", "refund"], failures: ["cancelled"] });
  expect(await queue.getJob(id)).toMatchObject({ deathReason: "cancelled", cleanUp: "done" });
});

it("code that hangs between steps still times out on a slow server", async () => {
  const hang: api.Handler = (_, { step }) => step.run("charge", () => 1).then(never);
  const { queue, id, failures } = await startOrder(250, hang, { attempts: 1 });
  expect({ state: await queue.getState(id), failures }).toEqual({ state: "dead", failures: ["job_timeout"] });
});

it("earlier waits for the server give the code after a step no more time", async () => {
  const { clock, failures } = await startOrder(
    80,
    async (_, { step }) => {
      await step.wait("approve", { timeout: "1m" });
      await step.run("charge", () => 1);
      await new Promise<void>((resolve) => clock.after(TIMEOUT_MS + 20, resolve));
    },
    { attempts: 1 },
  );
  await clock.advance("2m");
  expect(failures).toEqual(["job_timeout"]);
});

it("a codec that hangs on the data of a called job still times out", async () => {
  const codec: api.Codec = {
    name: "remote",
    encode: (value) => (value === "parcel" ? never() : JSON.stringify(value)),
    decode: (encoded) => JSON.parse(new TextDecoder().decode(encoded)) as unknown,
  };
  const ship: api.Handler = (_, { step }) => step.call("ship", { queueName: "shop", name: "ship", data: "parcel" });
  const { queue, id, failures } = await startOrder(8, ship, { attempts: 1, codec });
  expect({ state: await queue.getState(id), failures }).toEqual({ state: "dead", failures: ["job_timeout"] });
});
