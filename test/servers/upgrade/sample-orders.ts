/** Unfinished workflows with undos, races, output, deadlines and successors. New in 0.4.0. */

import { expect } from "vitest";
import type { Context, JobOf } from "../../../src/index.ts";
import { expectNoDamage } from "./doctor.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { DECADES_MS, KEPT, statesOf, UPGRADED, untilIdle, withoutStackTraces } from "./sample-workflows.ts";

/** Each job's name is also its `jobId`. These are the states in which the first build leaves them. */
const LEFT = {
  undoable: "scheduled",
  undoing: "scheduled",
  unclean: "dead",
  racing: "scheduled",
  raced: "scheduled",
  streaming: "scheduled",
  deadline: "scheduled",
  cart: "scheduled",
  "in dry run": "pending",
  "after dry run": "pending",
};

const NAMES = Object.keys(LEFT);

/** These are cancelled after a deploy that adds a step before their first. Before 0.13.0, that began a dry run. */
const REDEPLOYED = ["in dry run", "after dry run"];

interface Deploy {
  readonly isBankDown?: boolean;
  readonly hasAddedStep?: boolean;
}

/** Starts a worker, and returns the steps and undos that it runs. */
function startWorker({ api }: Build, connection: string, { isBankDown, hasAddedStep }: Deploy) {
  const ran: string[] = [];
  const handle = async ({ name, data }: JobOf<Record<string, unknown>>, context: Context) => {
    const { step } = context;
    if (data === UPGRADED) await step.version(1);
    if (hasAddedStep === true && REDEPLOYED.includes(name)) await step.run("added", () => []);
    const charge = ({ key }: { key: string }) => {
      ran.push(`${name} charge`);
      return key;
    };
    const attempts = name === "undoing" ? 2 : 1;
    await step.run("charge", charge, {
      attempts,
      ...(data === UPGRADED && { undoAttempts: attempts }),
      backoff: { type: "fixed", delay: 86_400_000 },
      undo: ({ result, stepKey }) => {
        ran.push(result === stepKey ? `${name} refund` : `${name} refund with another key`);
        if (isBankDown === true) throw new Error("the bank is down");
      },
    });
    return await afterCharge(name, context);
  };
  const worker = new api.Worker("orders", handle, { connection, concurrency: 4 });
  return { worker: closing(worker).on("failed", () => {}), ran };
}

async function afterCharge(name: string, { step, output }: Context): Promise<unknown> {
  const go = async () => (await step.wait("go"))?.data;
  switch (name) {
    case "undoing":
    case "unclean":
      return await step.run("ship", () => Promise.reject(new Error("no such address")), { attempts: 1 });
    case "racing":
    case "raced": {
      const { winner } = await step.race("decision", {
        approved: (branch) => branch.wait("approve"),
        late: (branch) => branch.sleep("patience", DECADES_MS),
      });
      return [winner, await go()];
    }
    case "streaming":
      await step.run("draft", () => output("Hello"));
      await go();
      return await step.run("finish", () => output(", world"));
    case "cart":
      return [(await step.wait("item"))?.data, await go()];
    default:
      return await go();
  }
}

export function writeOrders(build: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new build.api.Queue("orders", { connection });
    for (const name of NAMES.filter((one) => one !== "cart")) {
      const deadline = name === "deadline" ? { deadline: DECADES_MS / 2 } : {};
      await queue.add(name, UPGRADED, { ...KEPT, ...deadline, jobId: name });
    }
    await queue.send("raced", "approve", 1);
    // The first cart completes with tea. Its successor takes the milk, and has the jam unread.
    const add = { name: "cart", data: UPGRADED, opts: KEPT };
    for (const item of ["tea", "milk", "jam"]) await queue.send("cart", "item", item, { add, key: item });
    await queue.send("cart", "go", 1);
    const { worker, ran } = startWorker(build, connection, { isBankDown: true });
    // Eleven jobs charge, and two try to refund.
    await untilIdle(queue, ran, 13);
    await worker.close();
    for (const name of REDEPLOYED) expect(await queue.cancel(name, "changed my mind")).toBe("marked");
    await queue.pause();
    await prolongOutput(build, connection);
    expect(await statesOf(queue, NAMES)).toEqual(LEFT);
    await queue.close();
  });
}

/** Output expires after a year, and a fixture must last longer. */
async function prolongOutput({ api, testing }: Build, connection: string): Promise<void> {
  const lease = api.connect(connection);
  for (const { key, suffix } of await testing.dumpQueue(lease.engine, "orders")) {
    if (/:(?:output|watch)$/.test(suffix)) await lease.engine.command(["PEXPIRE", key, String(DECADES_MS)]);
  }
  await lease.release();
}

/** Checks that each workflow continues where it was, and that every job that dies is refunded once. */
export async function expectOrdersFinish(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("orders", { connection }));
  expect(await statesOf(queue, NAMES)).toEqual(LEFT);
  expect(await queue.getJob("unclean")).toMatchObject({ cleanUp: "failed" });
  expect(await queue.retry("unclean", { cleanUp: true })).toBe("ok");
  expect(await queue.cancel("undoable", "changed my mind")).toBe("marked");
  await queue.promote("undoing");
  await queue.send("racing", "approve", 1);
  expect(await queue.send("cart", "item", "jam", { key: "jam" })).toBe("duplicate");
  const completing = ["racing", "raced", "streaming", "deadline", "cart"];
  for (const name of [...completing, "cart"]) expect(await queue.send(name, "go", 2)).toBe("sent");
  await queue.resume();
  const changed = startWorker(build, connection, { hasAddedStep: true });
  const finished = Object.fromEntries(NAMES.map((name) => [name, completing.includes(name) ? "completed" : "dead"]));
  const blocked = Object.fromEntries(REDEPLOYED.map((name) => [name, "scheduled"]));
  const progress = async () => [await statesOf(queue, NAMES), await queue.getBlockedCount()];
  await expect.poll(progress, PATIENCE).toEqual([{ ...finished, ...blocked }, REDEPLOYED.length]);
  await changed.worker.close();
  const { worker, ran } = startWorker(build, connection, {});
  await expect.poll(() => statesOf(queue, NAMES), PATIENCE).toEqual(finished);
  await worker.close();

  const dead = NAMES.filter((name) => !completing.includes(name));
  expect([...changed.ran, ...ran].toSorted()).toEqual(
    [...dead.map((name) => `${name} refund`), "cart charge"].toSorted(),
  );
  for (const name of dead) expect(await queue.getJob(name), name).toMatchObject({ cleanUp: "done" });
  const results = { racing: ["approved", 2], raced: ["approved", 2], deadline: 2, cart: ["jam", 2] };
  for (const [name, result] of Object.entries(results)) expect(await queue.result(name), name).toEqual(result);
  let text = "";
  for await (const event of queue.watch<string>("streaming")) if (event.type === "output") text += event.data;
  expect(text).toBe("Hello, world");
  await expectNoDamage(queue, { connection });
}
