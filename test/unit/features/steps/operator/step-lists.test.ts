/** What `getSteps`, job lists and the CLI's previews show of a workflow's steps. */

import { describe, expect, it } from "vitest";
import { readRedoneSteps } from "../../../../../src/features/recovery/retry/step-forecast.ts";
import { readEntries } from "../../../../../src/features/steps/journal/journal-reader.ts";
import { StepCommands } from "../../../../../src/features/steps/journal/step-commands.ts";
import { readCalledJobs, readCurrentSteps } from "../../../../../src/features/steps/operator/current-steps.ts";
import { readActivity, withRunning } from "../../../../../src/features/steps/operator/running-steps.ts";
import { type Code, child, loggedShop } from "../logged-shop.ts";
import { failing } from "../step-functions.ts";

async function start(flow: Code) {
  const site = loggedShop({ flow, waits: (step) => step.wait("go") });
  const startedAt = site.world.clock.now();
  const id = await site.run();
  const job = { id, queueName: "q" };
  return { ...site, id, job, startedAt, current: () => readCurrentSteps(site.engine, job) };
}

const many = Array.from({ length: 21 }, (_, at) => `wait-${at}`);

it.each<[string, Code, string[]]>([
  ["the first 20 waits in call order", (step) => Promise.all(many.map((name) => step.wait(name))), many.slice(0, 20)],
  [
    "the branches of a race, but not the race",
    (step) => step.race("race", { a: (s) => s.wait("yes"), b: (s) => s.sleep("nap", "1h") }),
    ["yes", "nap"],
  ],
  [
    "no sleep that has lost a Promise.race",
    (step) => Promise.race([step.sleep("long", "1h"), step.sleep("short", 2)]).then(() => step.wait("next")),
    ["next"],
  ],
  [
    "the step of a completed job that ended last",
    (step) => Promise.all([step.sleep("slow", 5), step.sleep("quick", 2)]),
    ["slow"],
  ],
  [
    "no caught failure of a completed job",
    (step, work) => step.run("ship", work("ship")).catch(() => step.run("post", work("post"))),
    ["post"],
  ],
  [
    "the failure of a dead job, not its open wait",
    (step, work) => Promise.all([step.wait("go"), step.run("ship", work("ship"))]),
    ["ship"],
  ],
  [
    "the failure of a dead job, not the steps after it",
    (step, work) => step.run("ship", work("ship")).catch(() => step.run("tell", work("tell")).then(failing("no"))),
    ["ship"],
  ],
  [
    "the failure of a dead job, not its failed undo",
    (step, work) =>
      step
        .run("charge", work("charge"), { undo: work("ship"), undoAttempts: 1 })
        .then(() => step.run("ship", work("ship"))),
    ["ship"],
  ],
  [
    "no loser of a race as the cause of a death",
    (step, work) =>
      step
        .race("race", { a: (s) => s.wait("yes"), b: (s) => s.sleep("nap", 2) })
        .then(() => step.run("tell", work("tell")))
        .then(failing("no")),
    ["tell"],
  ],
])("a list shows %s", async (_, flow, names) => {
  const { current } = await start(flow);
  expect((await current()).steps.map(({ name }) => name)).toEqual(names);
});

it("a list shows where a job was cancelled, without that wait's timeout and names", async () => {
  const { queue, id, settled, current } = await start((step, work) =>
    step.wait("go", { timeout: "1h" }).catch(() => step.run("tell", work("tell")).then(failing("no"))),
  );
  await settled(queue.cancel(id));
  expect((await current()).steps).toEqual([{ name: "go", kind: "wait", state: "cancelled" }]);
});

describe("a job with backoffs, a sleep and a wait", () => {
  const flow: Code = (step) =>
    Promise.all([
      step.run("late", failing("late"), { attempts: 5, backoff: 9000 }),
      step.run("soon", ({ attempt }) => failing(`try ${attempt}`)(), { attempts: 5, backoff: 700 }),
      step.sleep("nap", 1100),
      step.wait("go", { timeout: 30_000 }),
    ]);

  it("is listed with the retry that is due first, and its latest error", async () => {
    const { world, current, startedAt } = await start(flow);
    await world.clock.advance(700);
    expect((await current()).retry).toMatchObject({
      name: "soon",
      kind: "run",
      failed: 2,
      dueAt: startedAt + 1400,
      error: { message: "try 2" },
    });
  });

  it("shows a changed delay at once, for all but the wait", async () => {
    const { queue, id, current, steps, startedAt } = await start(flow);
    await queue.changeDelay(id, 4000);
    for (const list of [await steps(id), (await current()).steps])
      expect(list.map(({ dueAt }) => dueAt! - startedAt)).toEqual([4010, 4010, 4010, 30_000]);
  });

  it("ends only the backoffs when retrying jobs are promoted", async () => {
    const { queue, id, steps, settled } = await start(flow);
    await settled(queue.promoteJobs({ retrying: true }));
    expect((await steps(id)).map(({ attempts }) => attempts)).toEqual([2, 2, 0, 0]);
  });
});

it.each(["promote", "promoteJobs"])("%s ends the backoff of an undo", async (call) => {
  const { queue, id, current, settled, down, done } = await start((step, work) =>
    step.run("charge", () => {}, { undo: work("ship"), undoAttempts: 2, backoff: "1h" }).then(failing("no")),
  );
  expect((await current()).retry).toMatchObject({ name: "charge", kind: "undo", failed: 1 });
  down.clear();
  await settled<unknown>(call === "promote" ? queue.promote(id) : queue.promoteJobs({ retrying: true }));
  expect(done).toEqual(["ship"]);
});

it("getSteps counts the attempts that have ended, and gives only a waiting step a due time", async () => {
  const { id, steps, startedAt } = await start(async (step) => {
    await step.run("flaky", ({ attempt }) => attempt < 3 && failing("no")(), { attempts: 4, backoff: 1 });
    await step.wait("missed", { timeout: 1 });
    await Promise.race([step.sleep("lost", "1h"), step.sleep("won", 1)]);
    await step.sleep("open", 500);
  });
  expect((await steps(id)).map(({ name, state, attempts, dueAt }) => [name, state, attempts, dueAt])).toEqual([
    ["flaky", "completed", 3, undefined],
    ["missed", "timed_out", 1, undefined],
    ["lost", "cancelled", 0, undefined],
    ["won", "completed", 1, undefined],
    ["open", "waiting", 0, startedAt + 504],
  ]);
});

it("getSteps restores each long error that attempts have repeated", async () => {
  const messages = ["a", "a", "b", "b", "c"].map((letter) => "x".repeat(70) + letter);
  const errors = new Map(messages.map((message) => [message, new Error(message)]));
  const { id, steps } = await start((step) =>
    step.run("flaky", ({ attempt }) => Promise.reject(errors.get(messages[attempt - 1]!)!), {
      attempts: 5,
      backoff: 1,
    }),
  );
  expect((await steps(id))[0]!.failures.map(({ error }) => error.message)).toEqual(messages);
});

it("names the existing job that an open call has joined, and no child that has ended", async () => {
  const { engine, run } = loggedShop({
    waits: (step) => step.wait("go"),
    flow: (step) => step.call("first", child("pack")).then(() => step.call("second", child("waits", { jobId: "one" }))),
  });
  const id = await run("waits", { jobId: "one" });
  expect(await readCalledJobs(engine, { id: await run(), queueName: "q" })).toEqual([{ id, queueName: "q" }]);
});

describe("a running function", () => {
  async function live(flow: (slow: () => Promise<void>) => Code) {
    const site = loggedShop({ flow: flow(() => new Promise((resolve) => site.world.clock.after(3000, resolve))) });
    const { engine, world } = site;
    const startedAt = world.clock.now();
    const job = { id: await site.run(), queueName: "q" };
    await world.clock.advance(2200);
    const read = await readEntries(new StepCommands(engine, job));
    if (read === "gone") expect.unreachable();
    const all = withRunning(await site.steps(job.id), (await readActivity(engine, job, read)).running);
    const { steps } = await readCurrentSteps(engine, job);
    await world.clock.advance(2000);
    return { all, current: steps.map(({ kind, name }) => `${kind} ${name}`), startedAt };
  }

  it("is listed once in its second attempt, before the waits and without its old backoff", async () => {
    const { all, current, startedAt } = await live(
      (slow) => (step) =>
        Promise.all([
          step.wait("go"),
          step.run("render", ({ attempt }) => (attempt === 1 ? failing("no")() : slow()), { attempts: 2, backoff: 7 }),
        ]),
    );
    expect(all).toMatchObject([
      { name: "go" },
      { name: "render", attempts: 1, dueAt: undefined, runningSince: startedAt + 7 },
    ]);
    expect(current).toEqual(["run render", "wait go"]);
  });

  it("follows the stored steps in its first attempt", async () => {
    const { all, current, startedAt } = await live(
      (slow) => (step) => step.sleep("nap", 3).then(() => step.run("größe", slow)),
    );
    expect(all).toMatchObject([
      { name: "nap" },
      { name: "größe", state: "waiting", attempts: 0, startedAt: startedAt + 3 },
    ]);
    expect(current).toEqual(["run größe"]);
  });

  it("is told from its step if it is an undo", async () => {
    const { all, current, startedAt } = await live(
      (undo) => (step) => step.run("charge", () => {}, { undo }).then(failing("no")),
    );
    expect(all.map(({ kind, runningSince }) => [kind, runningSince])).toEqual([
      ["run", undefined],
      ["undo", startedAt],
    ]);
    expect(current).toEqual(["undo charge"]);
  });
});

describe("the preview of fromStep", () => {
  const order =
    (last: Code): Code =>
    async (step, work, context) => {
      await step.run("check", work("check"));
      await step.run("charge", work("charge"), { undo: work("refund") });
      await step.run("prüfen", work("prüfen"));
      await last(step, work, context);
    };

  it.each<[string, Code, string[] | undefined]>([
    [
      "starts at an undone step, and lists no undo",
      (step, work) => step.run("ship", work("ship")),
      ["charge", "prüfen", "ship"],
    ],
    ["starts at that step of a completed job", (step, work) => step.run("post", work("post")), ["prüfen", "post"]],
    ["has nothing for a waiting job", (step) => step.wait("go"), undefined],
  ])("%s", async (_, last, names) => {
    const { engine, job } = await start(order(last));
    expect(await readRedoneSteps(engine, job, "prüfen")).toEqual(names);
  });
});

it.each(["{", '{"kind":"run"}', '{"state":"failed"}'])(
  "the damaged step %s fails getSteps, but no list or bulk retry",
  async (value) => {
    const { engine, queue, id, current, settled, done, down } = await start((step, work) =>
      step.run("ship", work("ship")),
    );
    await engine.command(["HSET", `emq:{q}:job:${id}:steps`, "s:ship", value]);
    await expect(queue.getSteps(id)).rejects.toMatchObject({ code: "invalid_step", details: { step: "ship" } });
    expect((await current()).steps).toEqual([]);
    down.clear();
    expect([await settled(queue.retryJobs({})), await queue.getState(id), done]).toEqual([1, "dead", []]);
    await queue.remove(id);
    expect([await queue.getSteps(id), (await current()).steps]).toEqual(["gone", []]);
  },
);

it.each([
  ["dead", "ship"],
  ["completed", "post"],
] as const)("removeJobs takes a %s workflow", async (state, name) => {
  const { queue } = await start((step, work) => step.run(name, work(name)));
  expect(await queue.removeJobs({ state })).toBe(1);
});

it("a job in its own backoff counts as a workflow in progress, but not as suspended", async () => {
  const { queue, run } = loggedShop({
    flow: (step) => step.sleep("nap", 1).then(failing("no")),
    sleeps: (step) => step.sleep("nap", "1h"),
  });
  await run("flow", { attempts: 2, backoff: "1h" });
  await run("sleeps");
  await queue.send(await run("post", { delay: "1h" }), "early");
  expect((await queue.searchJobs({ state: "scheduled" })).jobs.filter(({ isWorkflow }) => isWorkflow)).toHaveLength(2);
  expect(await queue.promoteJobs({})).toBe(2);
});
