/** Versioned workflows, blocked jobs, rollbacks, a large journal and message keys with `keyTtl`. New in 0.5.0. */

import { expect } from "vitest";
import type { Context, JobOf, Queue } from "../../../src/index.ts";
import { expectNoDamage } from "./doctor.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { DECADES_MS, KEPT, statesOf, untilIdle, withoutStackTraces } from "./sample-workflows.ts";

/** Each job's name is also its `jobId`. The first build leaves all of them scheduled. */
const STARTED_ON_1 = ["version 1", "blocked", "rolled back", "rolling back", "cancelled", "large"];
const NAMES = [...STARTED_ON_1, "version 2"];
const LEFT = Object.fromEntries(NAMES.map((name) => [name, "scheduled"]));

/** Enough steps for a journal that is indexed and read in parts. */
const LARGE_STEPS = 300;

const ONCE = { key: "payment-1", keyTtl: `${DECADES_MS}ms` } as const;

interface Deploy {
  readonly version: 1 | 2;
  /** The job `blocked` calls the step of version 2 whatever its own version is. */
  readonly lacksGuard?: boolean;
  readonly isBankDown?: boolean;
}

/** Starts a worker, and returns the steps and undos that it runs. */
function startWorker({ api }: Build, connection: string, deploy: Deploy) {
  const ran: string[] = [];
  const handle = async ({ name }: JobOf<Record<string, unknown>>, { step }: Context) => {
    const run = (stepName: string) => step.run(stepName, () => void ran.push(`${name} ${stepName}`));
    const version = await step.version(deploy.version);
    if (version >= 2 || (name === "blocked" && deploy.lacksGuard === true)) await run("fraud");
    const charge = ({ key }: { key: string }) => {
      ran.push(`${name} charge`);
      return key;
    };
    await step.run("charge", charge, {
      undoAttempts: 2,
      backoff: { type: "fixed", delay: 86_400_000 },
      undo: ({ result, stepKey }) => {
        ran.push(result === stepKey ? `${name} refund` : `${name} refund with another key`);
        if (name === "rolling back" && deploy.isBankDown === true) throw new Error("the bank is down");
      },
    });
    if (name.startsWith("roll")) await step.rollback("withdraw");
    let total = 0;
    if (name === "large") for (let at = 1; at <= LARGE_STEPS; at++) total += await step.run(`add ${at}`, () => at);
    try {
      const { data } = await step.wait("go");
      await run("ship");
      return [version, total, data];
    } catch (error) {
      await step.shield(async (shielded) => {
        await shielded.sleep("settle", DECADES_MS);
        await shielded.run("apologise", () => void ran.push(`${name} apologise`));
      });
      throw error;
    }
  };
  const worker = new api.Worker("versions", handle, { connection, concurrency: 4 });
  return { worker: closing(worker).on("failed", () => {}), ran };
}

async function blockedJobs(queue: Queue): Promise<unknown[]> {
  const { jobs } = await queue.searchJobs({ state: "scheduled", blocked: true });
  return jobs.map(({ name }) => name);
}

export function writeVersions(build: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new build.api.Queue("versions", { connection });
    for (const name of STARTED_ON_1) await queue.add(name, 1, { ...KEPT, jobId: name });
    // This job completes and is deleted, so only the receipt remembers its message's key.
    await queue.send("paid", "go", 1, { ...ONCE, add: { name: "paid", data: 1 } });
    const first = startWorker(build, connection, { version: 1, isBankDown: true });
    // Seven jobs charge, two try to refund, and one ships.
    await untilIdle(queue, first.ran, 10);
    expect(await queue.cancel("cancelled", "changed my mind")).toBe("marked");
    await untilIdle(queue, first.ran, 10);
    await first.worker.close();

    await queue.add("version 2", 1, { ...KEPT, jobId: "version 2" });
    expect(await queue.send("blocked", "go", 1, ONCE)).toBe("sent");
    // A blocked job is tried again after a second. If the worker closes during that try, the job is left pending.
    do {
      const { worker } = startWorker(build, connection, { version: 2, lacksGuard: true });
      const progress = async () => [await blockedJobs(queue), await statesOf(queue, NAMES)];
      await expect.poll(progress, PATIENCE).toEqual([["blocked"], LEFT]);
      await worker.close();
    } while ((await blockedJobs(queue)).length === 0);
    expect(await statesOf(queue, NAMES)).toEqual(LEFT);
    await queue.close();
  });
}

/** Checks that each workflow continues on its own version, and that no step, undo or message is repeated. */
export async function expectVersionsFinish(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("versions", { connection }));
  expect(await statesOf(queue, NAMES)).toEqual(LEFT);
  expect(await blockedJobs(queue)).toEqual(["blocked"]);
  expect(await queue.send("blocked", "go", 2, ONCE)).toBe("duplicate");
  expect(await queue.send("paid", "go", 2, { ...ONCE, add: { name: "paid", data: 1 } })).toBe("duplicate");
  for (const name of ["rolling back", "cancelled"]) await queue.promote(name);
  const completing = NAMES.filter((name) => name !== "cancelled");
  for (const name of completing) if (name !== "blocked") expect(await queue.send(name, "go", 2)).toBe("sent");
  const { worker, ran } = startWorker(build, connection, { version: 2 });
  const finished = { ...Object.fromEntries(completing.map((name) => [name, "completed"])), cancelled: "dead" };
  await expect.poll(() => statesOf(queue, NAMES), PATIENCE).toEqual(finished);
  await worker.close();

  const cleanUps = ["rolling back refund", "cancelled apologise", "cancelled refund"];
  expect(ran.toSorted()).toEqual([...completing.map((name) => `${name} ship`), ...cleanUps].toSorted());
  const results = {
    "version 1": [1, 0, 2],
    "version 2": [2, 0, 2],
    blocked: [1, 0, 1],
    "rolled back": [1, 0, 2],
    "rolling back": [1, 0, 2],
    large: [1, (LARGE_STEPS * (LARGE_STEPS + 1)) / 2, 2],
  };
  for (const [name, result] of Object.entries(results)) expect(await queue.result(name), name).toEqual(result);
  expect(await queue.getJob("cancelled")).toMatchObject({ cleanUp: "done" });
  await expectNoDamage(queue, { connection });
}
