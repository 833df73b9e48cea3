/**
 * Encrypted errors, workflows that block by default, a rerun, a called job that is being retried, bytes, a calendar
 * interval and the limits that workers have declared. New in 0.13.0.
 */

import { expect } from "vitest";
import type { Handler } from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { expectNoDamage } from "./doctor.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { DECADES_MS, KEPT, statesOf, untilIdle, withoutStackTraces } from "./sample-workflows.ts";

const PHOTO = Buffer.from([0, 255, 128]);
const WORKFLOWS = ["declined", "blocked", "cancelled", "rerun", "caller"];

function optionsOf({ codec }: Build, connection: string) {
  const keys = [{ id: "claims", key: new Uint8Array(32).fill(13) }];
  return { connection, logger: SILENT, codec: codec.withEncryption(codec.json, { keys }) };
}

/** Starts a worker of the encrypted queue `claims`, and returns the steps that it runs. */
function startWorker(build: Build, connection: string, { isRepaired }: { isRepaired: boolean }) {
  const ran: string[] = [];
  const decline = () => Promise.reject(new build.api.UnrecoverableError("card 4242 is declined"));
  const claim: Handler = async ({ data }, { step }) => {
    const note = (what: string) => () => void ran.push(`${String(data)} ${what}`);
    const fragile = (what: string) => () => {
      note(what)();
      return isRepaired ? "done" : new Error("account 4711 is locked");
    };
    const undo = data === "cancelled" ? fragile("release") : note("release");
    const backoff = DECADES_MS;
    const reserve = () => {
      note("reserve")();
      return { photo: PHOTO };
    };
    const { photo } = await step.run("reserve", reserve, { undo, backoff });
    if (data === "blocked") return await step.run("pay", fragile("pay"), { attempts: 1 });
    if (data === "caller")
      return await step.call("assess", { queueName: "claims", name: "assess", data, opts: { ...KEPT, backoff } });
    if (data === "rerun") {
      await step.run("pay", note("pay"), { undo: note("refund") });
      return await step.run("file", () => (isRepaired ? decline() : "filed"));
    }
    const error = await step.run("pay", decline).catch(({ message }: Error) => message);
    await step.wait("go");
    return { error, photo };
  };
  const assess: Handler = async (_, { log }) => {
    await log("policy 0815");
    ran.push("assess");
    if (!isRepaired) throw new Error("the assessor is away");
    return "assessed";
  };
  const worker = closing(new build.api.Worker("claims", { claim, assess }, optionsOf(build, connection)));
  return { worker: worker.on("failed", () => {}), ran };
}

/** Runs a worker until it has stored the limits that its definition declares. */
async function declareLimits({ api }: Build, connection: string, concurrency: number): Promise<void> {
  const renewals = api.defineQueue("renewals", { jobs: { renew: {} }, limits: { concurrency } });
  const queue = new api.Queue("renewals", { connection });
  const worker = closing(new api.Worker(renewals, { renew() {} }, { connection, logger: SILENT }));
  await expect.poll(() => queue.limits(), PATIENCE).toMatchObject({ concurrency });
  await Promise.all([worker.close(), queue.close()]);
}

export function writeSafeDefaults(build: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new build.api.Queue("claims", optionsOf(build, connection));
    for (const jobId of WORKFLOWS) await queue.add("claim", jobId, { ...KEPT, jobId });
    const { worker, ran } = startWorker(build, connection, { isRepaired: false });
    await untilIdle(queue, ran, 8);
    expect(await queue.cancel("cancelled", "fraud on policy 0815")).toBe("marked");
    await untilIdle(queue, ran, 9);
    await worker.close();
    const [completed] = await queue.getJobs("completed");
    expect(await queue.retry(completed!.id, { state: "completed", fromStep: "pay" })).toBe("ok");
    await declareLimits(build, connection, 3);
    const renewals = new build.api.Queue("renewals", { connection });
    const monthly = { every: "1 month", startDate: "2099-01-31 09:00", tz: "Europe/Berlin" } as const;
    await renewals.upsertJobScheduler("monthly", monthly, { name: "renew" });
    await Promise.all([queue.close(), renewals.close()]);
  });
}

export async function expectSafeDefaultsHold(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("claims", optionsOf(build, connection)));
  expect((await queue.getJob("blocked"))?.blocked).toMatchObject({ reason: "failing" });
  const called = (await queue.getJobs("scheduled")).find(({ name }) => name === "assess");
  expect(called?.lastError).toContain("the assessor is away");
  expect(await queue.getLogs(called!.id)).toEqual(["policy 0815"]);
  expect(await queue.retry("blocked")).toBe("ok");
  await queue.promote("cancelled");
  await queue.send("declined", "go");
  const { worker, ran } = startWorker(build, connection, { isRepaired: true });
  const progress = async () => {
    // Once its 22 hours of retries are over, its next run only records that.
    if ((await queue.getState(called!.id)) === "scheduled") await queue.promote(called!.id);
    return await statesOf(queue, WORKFLOWS);
  };
  await expect
    .poll(progress, PATIENCE)
    .toEqual({ declined: "completed", blocked: "completed", cancelled: "dead", rerun: "dead", caller: "completed" });
  await worker.close();
  // The failed rerun does not undo the step that it has kept.
  expect(ran.toSorted()).toEqual(["assess", "blocked pay", "cancelled release", "rerun pay", "rerun refund"]);
  expect(await queue.result("declined")).toEqual({ error: expect.stringContaining("4242"), photo: PHOTO });
  expect(await queue.result("caller")).toBe("assessed");
  await expect(queue.result("cancelled")).rejects.toThrow("fraud on policy 0815");
  await expectNoDamage(queue, { connection });

  const renewals = closing(new build.api.Queue("renewals", { connection }));
  const runs = await renewals.previewJobScheduler("monthly", 2);
  expect(runs).toEqual([new Date("2099-01-31T08:00Z"), new Date("2099-02-28T08:00Z")]);
  // A limit that was set by hand would stay.
  await declareLimits(build, connection, 4);
}
