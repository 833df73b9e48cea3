/** What operators are told to do with a blocked workflow does no harm. */

import { expect, it } from "vitest";
import { readRedoneSteps } from "../../../../../src/features/recovery/retry/step-forecast.ts";
import { type Handler, Queue } from "../../../../../src/index.ts";
import { stepWorld } from "../../../../support/worlds/test-world.ts";
import { effectLog, failing } from "../step-functions.ts";

/** A subscription that a renamed step has blocked. `fix` deploys matching code without starting a worker. */
async function blockedSubscription() {
  const { done, effect } = effectLog();
  let name = "january";
  const setup = stepWorld(async (_, { step }) => {
    await step.version(1);
    await step.run("sign up", effect("sign up"));
    await step.run(name, effect("january"));
    await step.wait("confirmed");
    await step.sleep("month", "30d");
    await step.run("february", effect("february"));
  });
  const job = await setup.started();
  name = "renamed";
  await setup.queue.send(job.id, "confirmed");
  await setup.world.drain();
  expect((await setup.queue.doctor()).blockedCount).toBe(1);
  return { ...setup, job, done, fix: () => (name = "january") };
}

it("promoteJobs({ blocked: true }) frees blocked jobs by itself, and leaves sleeping ones alone", async () => {
  const { queue, world, done, fix } = await blockedSubscription();
  fix();
  expect(await queue.promoteJobs({ blocked: true }, { dryRun: true })).toBe(1);
  expect(await queue.promoteJobs({ blocked: true })).toBe(1);
  await world.drain();
  expect(await queue.doctor()).not.toHaveProperty("blockedCount");
  expect(await queue.promoteJobs({ blocked: true }, { suspended: true })).toBe(0);
  await world.clock.advance("1h");
  expect(done).toEqual(["sign up", "january"]);
});

it("it ends no sleep of a job that a worker frees just before the promotion arrives", async () => {
  const { world, job, done, fix } = await blockedSubscription();
  fix();
  const { connection } = world;
  const act: typeof connection.act = async (...call) => {
    if (call[0] === "SRESUME" || call[0] === "RELEASE") await world.clock.advance("1m");
    return await connection.act(...call);
  };
  const member = (name: string | symbol): unknown => {
    const value: unknown = Reflect.get(connection, name);
    return typeof value === "function" ? value.bind(connection) : value;
  };
  const slow = new Proxy(connection, { get: (_, name) => (name === "act" ? act : member(name)) });
  const operator = new Queue("q", { connection: slow });
  await operator.promoteJobs({ blocked: true }, { suspended: true });
  await operator.close();
  await world.clock.advance("1h");
  expect([done, await job.getState()]).toEqual([["sign up", "january"], "scheduled"]);
});

it("names the steps that fromStep runs again for a blocked job", async () => {
  const { world, job } = await blockedSubscription();
  const redone = (step: string) => readRedoneSteps(world.connection, { id: job.id, queueName: "q" }, step);
  expect(await redone("january")).toEqual(["january", "confirmed"]);
  await expect(redone("renamed")).rejects.toMatchObject({ code: "invalid_step" });
});

it.each(["reserve", "mail", "charge", "ship"])(
  "names exactly the steps that a retry from %s runs",
  async (fromStep) => {
    const { done, effect } = effectLog();
    let ship: () => void = failing("no courier");
    const flow: Handler = async (_, { step }) => {
      await step.version(1);
      await step.run("reserve", effect("reserve"));
      await Promise.all([step.run("mail", effect("mail")), step.run("charge", effect("charge"), { undo: () => {} })]);
      await step.run("ship", () => ship());
    };
    const { queue, world, started, finished } = stepWorld(flow);
    const { id } = await finished(await started({ attempts: 1 }), "dead");
    const named = await readRedoneSteps(world.connection, { id, queueName: "q" }, fromStep);
    [done.length, ship] = [0, effect("ship")];
    await queue.retry(id, { fromStep });
    await finished({ id });
    expect(named).toEqual(done);
  },
);

it("explain gives the whole message of a job that a deploy has blocked", async () => {
  const { queue, job } = await blockedSubscription();
  const { blocked } = (await queue.getJob(job.id))!;
  expect((await queue.explain(job.id)).text).toContain(blocked!.message);
});

it("a replay's long error is shortened between two words", async () => {
  let isBroken = false;
  const { queue, world, started } = stepWorld(
    async (_, { step }) => {
      await step.version(1);
      if (isBroken) throw new Error("unavailable ".repeat(100));
      await step.wait("go");
    },
    { worker: { attempts: 1 } },
  );
  const { id } = await started();
  isBroken = true;
  await queue.send(id, "go");
  await world.drain();
  expect((await queue.getJob(id))?.blocked?.message).toContain(" unavailable…");
  expect((await queue.explain(id)).text).toMatch(/ unavailable\.(?: |$)/);
});
