/** The sharding recipe on three primaries, through the loss of one. */

import { setImmediate as nextTurn } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import type { Limiter, Queue, Worker } from "../../../src/index.ts";
import { slot } from "../../../src/protocol/index.ts";
import { startCluster, type TestCluster } from "../../support/server/start-cluster.ts";
import { until } from "../../support/until.ts";
import { loadRecipe } from "./load-recipe.ts";

interface Recipe {
  readonly queues: Map<string, Queue>;
  readonly shardOf: Map<string, string>;
  readonly payments: Limiter;
  readonly addShard: (shard: string) => Promise<void>;
  readonly submit: (tenant: string, number: number) => Promise<unknown>;
  readonly startWorker: (shard: string, charge: (tenant: string, number: number) => unknown) => Worker;
  readonly moveTenant: (tenant: string, from: string, to: string) => Promise<void>;
}

const NAMES = ["queues", "shardOf", "payments", "addShard", "submit", "startWorker", "moveTenant"];

let cluster: TestCluster;
beforeAll(async () => {
  const config = { "cluster-require-full-coverage": "no", appendonly: "yes", appendfsync: "no" };
  cluster = await startCluster({ hasReplicas: false, server: { config } });
});
afterAll(() => cluster.stop());
afterEach(() => void vi.unstubAllEnvs());

const load = () => loadRecipe<Recipe>("sharding", { before: "// Run it.", names: NAMES });
const ownerOf = (name: string) => cluster.ownerOf(slot(name));
const upTo = (count: number) => Array.from({ length: count }, (_, at) => at);

function signal() {
  let resolve = () => {};
  const promise = new Promise<void>((settle) => (resolve = settle));
  return { promise, resolve };
}

/** `onCharge` runs inside the limiter, and a charge is recorded unless it throws. */
async function setup(onCharge: (tenant: string, number: number) => unknown = () => nextTurn()) {
  await Promise.all(cluster.primaries.map((node) => node.command("FLUSHALL")));
  vi.stubEnv("ECHOMQ_URL", cluster.url);
  const recipe = await load();
  const { queues, shardOf, payments, submit } = recipe;
  for (const shard of queues.keys()) await recipe.addShard(shard);
  const workers: Worker[] = [];
  onTestFinished(async () => {
    await Promise.all(workers.map((worker) => worker.close({ timeout: 0 })));
    await Promise.all([payments, ...queues.values()].map((part) => part.close()));
  });
  const charges = new Map<string, number[]>();
  const charged = (tenant: string) => charges.get(tenant) ?? [];
  const failures: unknown[] = [];
  const work = (shards = [...queues.keys()]) => {
    for (const shard of shards) {
      const worker = recipe.startWorker(shard, async (tenant, number) => {
        await onCharge(tenant, number);
        charges.set(tenant, [...charged(tenant), number]);
      });
      workers.push(worker.on("error", () => {}).on("failed", (_, error) => failures.push(error)));
    }
  };
  const submitAll = (tenants: readonly string[], numbers: readonly number[]) =>
    Promise.all(tenants.flatMap((tenant) => numbers.map((number) => submit(tenant, number))));
  const expectInOrder = async (tenants: readonly string[], count: number) => {
    await until(() => tenants.every((tenant) => charged(tenant).includes(count - 1)));
    // A job runs again if an outage outlasts its lease, but never after a later job.
    for (const tenant of tenants) {
      expect(charged(tenant).filter((number, at, all) => number !== all[at - 1])).toEqual(upTo(count));
    }
  };
  return { ...recipe, tenants: [...shardOf.keys()], work, charged, failures, submitAll, expectInOrder };
}

/** Kills the primary that holds a name, and returns a function that restarts it with its data. */
async function killOwnerOf(name: string): Promise<() => Promise<void>> {
  const victim = await ownerOf(name);
  let started: Promise<void> | undefined;
  const restart = () => (started ??= victim.start());
  await victim.kill();
  onTestFinished(async () => {
    await restart();
    await until(async () => String(await victim.command("CLUSTER", "INFO")).includes("cluster_state:ok"));
  });
  return restart;
}

it("uses all three primaries, and keeps each tenant's order and the shared limit", async () => {
  const full = signal();
  let [running, most] = [0, 0];
  const { queues, shardOf, payments, work, submitAll, expectInOrder } = await setup(async () => {
    most = Math.max(most, ++running);
    await full.promise;
    running -= 1;
  });
  const shards = [...queues.keys()];
  expect(new Set(await Promise.all(shards.map(ownerOf))).size).toBe(3);
  const tenants = upTo(30).map((at) => `tenant-${at}`);
  for (const [at, tenant] of tenants.entries()) shardOf.set(tenant, shards[at % 3]!);
  await submitAll(tenants, upTo(5));
  work();
  await until(async () => running >= 20 && (await payments.status()).waiting > 0);
  full.resolve();
  await expectInOrder(tenants, 5);
  expect(most).toBe(20);
});

it("runs the other shards while one primary is down, and that shard's jobs in order afterwards", async () => {
  const started = signal();
  const killed = signal();
  const { tenants, submit, work, failures, submitAll, expectInOrder } = await setup(async (tenant, number) => {
    if (tenant === "acme" && number === 3) started.resolve();
    if (number === 3) await killed.promise;
  });
  expect(await ownerOf("orders-1")).not.toBe(await ownerOf("limiter:payments"));
  await submitAll(tenants, upTo(10));
  work();
  await started.promise;
  const restart = await killOwnerOf("orders-1");
  killed.resolve();
  await submitAll(["globex", "initech"], upTo(20).slice(10));
  await expectInOrder(["globex", "initech"], 20);
  await expect(submit("acme", 10)).rejects.toMatchObject({ code: "disconnected" });
  await restart();
  await expectInOrder(["acme"], 10);
  expect(failures).toEqual([]);
});

it("holds every shard's jobs while the limiter's primary is down, without using attempts", async () => {
  const { tenants, queues, work, charged, failures, submitAll, expectInOrder } = await setup();
  const survivors = ["acme", "globex"];
  await submitAll(tenants, [0]);
  work();
  await expectInOrder(tenants, 1);
  await until(async () => (await queues.get("orders-3")!.getOverview()).counts.active === 0);
  const restart = await killOwnerOf("limiter:payments");
  await submitAll(survivors, [1, 2, 3]);
  for (const shard of ["orders-1", "orders-2"]) {
    await until(async () => (await queues.get(shard)!.getOverview()).counts.scheduled === 1);
  }
  expect(survivors.map(charged)).toEqual([[0], [0]]);
  await restart();
  await expectInOrder(survivors, 4);
  expect(failures).toEqual([]);
});

it("moves a tenant to a new shard without letting new jobs overtake one that is retried", async () => {
  let hasFailed = false;
  const { addShard, moveTenant, work, submitAll, expectInOrder } = await setup((_, number) => {
    if (number !== 2 || hasFailed) return;
    hasFailed = true;
    throw new Error("declined");
  });
  await submitAll(["acme"], [0, 1, 2]);
  await addShard("orders-4");
  work(["orders-4"]);
  await moveTenant("acme", "orders-1", "orders-4");
  await submitAll(["acme"], [3, 4, 5]);
  work(["orders-1"]);
  await expectInOrder(["acme"], 6);
  expect(hasFailed).toBe(true);
});

it("starts a process while one primary is down", async () => {
  const { work, expectInOrder } = await setup();
  await killOwnerOf("orders-1");
  const { queues, payments, submit } = await load();
  onTestFinished(async () => void (await Promise.all([payments, ...queues.values()].map((part) => part.close()))));
  await submit("globex", 0);
  work();
  await expectInOrder(["globex"], 1);
});

it("finishes a move that is repeated after a failure, or after it has succeeded", async () => {
  const { queues, moveTenant, work, submitAll, expectInOrder } = await setup();
  const move = () => moveTenant("acme", "orders-1", "orders-2");
  await submitAll(["acme"], [0]);
  vi.spyOn(queues.get("orders-1")!, "add").mockRejectedValueOnce(new Error("unreachable"));
  await expect(move()).rejects.toThrow("unreachable");
  work();
  for (const number of [1, 2]) {
    await move();
    await submitAll(["acme"], [number]);
    await expectInOrder(["acme"], number + 1);
  }
});

it("rejects a move that would stop or reorder the tenant", async () => {
  const { moveTenant, work, submitAll, expectInOrder } = await setup();
  await expect(moveTenant("acme", "orders-1", "orders-1")).rejects.toThrow("Wrong shards");
  await expect(moveTenant("acme", "orders-3", "orders-2")).rejects.toThrow("Wrong shards");
  await moveTenant("acme", "orders-1", "orders-2");
  await expect(moveTenant("acme", "orders-2", "orders-1")).rejects.toThrow("still moving");
  await submitAll(["acme"], [0]);
  work();
  await expectInOrder(["acme"], 1);
});
