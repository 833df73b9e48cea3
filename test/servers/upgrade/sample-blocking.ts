/** Workflows that are blocked, have committed, or have been cancelled and replaced. New in 0.8.0. */

import { expect } from "vitest";
import { expectNoDamage } from "./doctor.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { DECADES_MS, untilIdle, withoutStackTraces } from "./sample-workflows.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

function defineParcels({ api }: Build) {
  const messages = { delivered: api.typed<null>() };
  return api.defineQueue("parcels", {
    workflows: { order: { data: api.typed<string>(), messages, ifExhausted: "block" } },
    defaultJobOptions: { attempts: 1 },
  });
}

/** Starts a worker, and returns the steps that it runs. An order's data says what goes wrong before the repair. */
function startWorker(build: Build, connection: string, isRepaired: boolean) {
  const parcels = defineParcels(build);
  const ran: string[] = [];
  const handlers = parcels.handlers({
    async order({ data }, { step }) {
      const note = (what: string) => () => void ran.push(`${data} ${what}`);
      await step.run("charge", note("charge"), { undo: note("refund") });
      const ship = () => {
        ran.push(`${data} ship`);
        if (isRepaired || data === "committed") return "label";
        // A result that cannot be stored stops the tries.
        if (data === "stopped") return note("print") as never;
        throw new Error("the carrier is down");
      };
      await step.run("ship", ship, { commit: true, undo: note("recall") });
      if (data === "committed") await step.wait("delivered");
    },
  });
  const workflowHistory = { count: 1000, age: `${DECADES_MS}ms` } as const;
  const worker = closing(new build.api.Worker(parcels, handlers, { connection, logger, workflowHistory }));
  return { worker, ran };
}

export function writeBlocking(build: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new build.api.Queue(defineParcels(build), { connection, logger });
    const byName = new build.api.Queue("parcels", { connection });
    for (const jobId of ["blocked", "stopped", "committed", "replaced"]) await queue.add("order", jobId, { jobId });
    const { worker, ran } = startWorker(build, connection, false);
    await untilIdle(byName, ran, 8);
    await worker.close();
    expect(await queue.cancel("replaced")).toBe("marked");
    const replacement = await queue.add("order", "replacement", { jobId: "replaced", replaceFinished: true });
    expect(replacement.outcome).not.toBe("duplicate");
    await Promise.all([queue.close(), byName.close()]);
  });
}

export async function expectBlockingContinues(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("parcels", { connection, logger }));
  for (const jobId of ["blocked", "stopped"]) {
    expect((await queue.getJob(jobId))?.blocked).toMatchObject({ reason: "failing" });
    expect(await queue.retry(jobId)).toBe("ok");
  }
  expect(await queue.cancel("committed")).toBe("marked");
  const { worker, ran } = startWorker(build, connection, true);
  await expect.poll(() => queue.getJobCounts("completed", "dead"), PATIENCE).toEqual({ completed: 3, dead: 2 });
  await worker.close();
  // The commit keeps the cancellation from undoing anything, and the replacement waits for the old order's undos.
  const replacing = ["replaced recall", "replaced refund", "replacement charge", "replacement ship"];
  expect(ran.filter((line) => line.startsWith("replace"))).toEqual(replacing);
  expect(ran.toSorted()).toEqual(["blocked ship", ...replacing, "stopped ship"]);
  await expectNoDamage(queue, { connection });
}
