/** Durability of claims, completions and hand-overs between queues, while the only replica is frozen. */

import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { CONTEXT } from "../../../../src/features/queue/queue-context.ts";
import {
  BatchWorker,
  FlowProducer,
  FlowRelay,
  type Handler,
  Queue,
  QueueEvents,
  Worker,
} from "../../../../src/index.ts";
import { leaseRenewal } from "../../../support/lease-renewal.ts";
import { startReplica, startServer, type TestServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";
import { recordingPorts } from "../valkey/setup-engine.ts";
import { closing } from "./everyday-use.ts";

let primary: TestServer;
let replica: TestServer;
beforeAll(async () => {
  primary = await startServer({ tcp: true });
  replica = await startReplica(primary);
});
afterEach(() => replica.thaw());
afterAll(() => Promise.all([primary.stop(), replica.stop()]));

const plain = () => ({ connection: primary.url, logger: recordingPorts().logger });
const durable = (claims: boolean, timeout = 500) => ({
  ...plain(),
  connection: { url: primary.url, durability: { replicas: 1, claims, timeout } },
});

/** Resolves when the worker reports that a confirmation timed out. */
function unconfirmed(worker: Worker): Promise<void> {
  return new Promise((resolve) => {
    worker.on("error", (error) => {
      if ((error as { code?: string }).code === "not_durable") resolve();
    });
  });
}

describe("durability.claims", () => {
  it("starts no handler until the replica has the claim, and keeps the lease meanwhile", async () => {
    const queue = closing(new Queue("claim", plain()));
    const job = await queue.add("charge", {});
    replica.freeze();
    const handler = vi.fn(({ token, crashes }) => ({ token, crashes }));
    const worker = closing(new Worker("claim", handler, durable(true)));
    const completed = new Promise((resolve) => worker.on("completed", (_job, result) => resolve(result)));
    await unconfirmed(worker);
    const readExpiry = () => queue[CONTEXT].engine.command(["ZSCORE", "emq:{claim}:active", job.id]);
    // Twice, because a worker also renews once as it starts.
    await leaseRenewal(readExpiry);
    await leaseRenewal(readExpiry);
    expect([await job.getState(), handler.mock.calls.length]).toEqual(["active", 0]);
    replica.thaw();
    expect(await completed).toEqual({ token: 1, crashes: 0 });
    expect(handler).toHaveBeenCalledOnce();
  });

  it("reports a completion to the worker, to event listeners and to callers only once the replica has it", async () => {
    const reported: string[] = [];
    const events = closing(new QueueEvents("finish", durable(true)));
    events.on("completed", () => reported.push("events"));
    await events.waitUntilReady();
    const queue = closing(new Queue("finish", durable(true)));
    const job = await closing(new Queue("finish", plain())).add("charge", {}, { removeOnComplete: false });
    const send = (who: string) => queue.getJob(job.id).then((found) => found?.result().then(() => reported.push(who)));
    const early = send("early caller");
    const worker = closing(new Worker("finish", () => replica.freeze(), durable(true)));
    worker.on("completed", () => reported.push("worker"));
    await until(async () => (await job.getState()) === "completed");
    const late = send("late caller");
    await sleep(1500);
    expect(reported).toEqual([]);
    replica.thaw();
    await Promise.all([early, late, until(() => reported.length === 4)]);
    expect(reported.toSorted()).toEqual(["early caller", "events", "late caller", "worker"]);
  });

  it("confirms a rejection that tells of an unconfirmed completion, but no other rejection", async () => {
    const queue = closing(new Queue("resent", plain()));
    const job = await queue.add("charge", {}, { removeOnComplete: false });
    const { engine } = closing(new Queue("resent", durable(true)))[CONTEXT];
    await queue.jobs.claim("resent", 30_000);
    const keys = [`emq:{resent}:job:${job.id}`, "emq:{resent}:"];
    const finish = (id: string) => engine.act("SFINISH", keys, [id, "1", "", "10", "0", "0"]);
    replica.freeze();
    await expect(finish(job.id)).rejects.toMatchObject({ code: "not_durable" });
    await expect(finish(job.id)).rejects.toMatchObject({ code: "not_durable" });
    await expect(finish("another ID")).rejects.toMatchObject({ code: "refused" });
    replica.thaw();
    await until(async () => (await finish(job.id).catch(({ code }: { code: string }) => code)) === "state");
  });

  it("returns the reply to an ask only once the replica has it", async () => {
    // Both messages must be confirmed within this time, and the wait for the reply must outlast it.
    const timeout = 2500;
    const queue = closing(new Queue("ask", durable(true, timeout)));
    const handler: Handler = async (_, { step }) => {
      const message = await step.wait("go");
      await step.wait("confirmed");
      replica.freeze();
      await step.reply("reply", message, 7);
    };
    const onReply = vi.fn();
    const asking = queue.ask("ada", "go", 1, { add: { name: "flow" } }).then(onReply);
    // This follows the ask, so that has been confirmed too.
    await queue.send("ada", "confirmed");
    const worker = closing(new Worker("ask", handler, plain()));
    await new Promise((resolve) => worker.once("completed", resolve));
    await sleep(timeout + 500);
    expect(onReply).not.toHaveBeenCalled();
    replica.thaw();
    await asking;
    expect(onReply).toHaveBeenCalledWith(7);
  });

  it("does not start a job that expires while its claim waits for the replica", async () => {
    const queue = closing(new Queue("expiry", plain()));
    const handler = vi.fn();
    const worker = closing(new Worker("expiry", handler, durable(true)));
    await worker.waitUntilReady();
    await worker.pause();
    const job = await queue.add("charge", {}, { expireIn: 3000 });
    replica.freeze();
    worker.resume();
    await unconfirmed(worker);
    await sleep(3200);
    replica.thaw();
    await until(async () => ["dead", "absent"].includes(await job.getState()));
    expect([(await queue.getJob(job.id))?.deathReason, handler.mock.calls.length]).toEqual(["expired", 0]);
  });

  it("does not hold back a worker without the option", async () => {
    await closing(new Queue("released", plain())).add("charge", {});
    replica.freeze();
    const worker = closing(new Worker("released", () => "done", durable(false)));
    expect(await new Promise((resolve) => worker.on("completed", (_job, result) => resolve(result)))).toBe("done");
  });

  it("rejects a lease that could expire during a confirmation", () => {
    const options = { ...durable(true), lease: 2999 };
    const error = expect.objectContaining({ code: "invalid_option", message: expect.stringContaining("3000 ms") });
    expect(() => new Worker("short", () => {}, options)).toThrow(error);
    expect(() => new BatchWorker("short", () => {}, options)).toThrow(error);
  });
});

it.each([
  ["result", () => "done"],
  ["failure", () => Promise.reject(new Error("broken"))],
])("keeps a child's %s in its outbox until the replica has it at the parent", async (name, handler) => {
  const children = [{ name: "part", queueName: name, data: {} }];
  const flows = closing(new FlowProducer(plain()));
  const { job } = await flows.add({ name: "whole", queueName: "parents", data: {}, children });
  const outboxLength = () => primary.command("LLEN", `emq:{${name}}:flow:outbox`);
  replica.freeze();
  closing(new Worker(name, handler, { ...durable(false), attempts: 1 }));
  const logger = recordingPorts().logger;
  const warn = vi.spyOn(logger, "warn");
  closing(new FlowRelay([name], { ...durable(false), logger, heartbeatInterval: 100 }));
  await until(async () => (await job.getState()) !== "awaiting_children");
  await until(async () => warn.mock.calls.length > 0 || (await outboxLength()) === 0);
  expect(await outboxLength()).toBe(1);
  replica.thaw();
  await until(async () => (await outboxLength()) === 0);
});
