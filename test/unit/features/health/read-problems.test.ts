/** Each incident raises one problem, the commands in its message repair it, and its look-alikes raise none. */

import { describe, expect, it, vi } from "vitest";
import { Jobs } from "../../../../src/features/command/job-commands.ts";
import {
  defineQueue,
  type Handler,
  Limiter,
  RateLimitError,
  snooze,
  UnrecoverableError,
} from "../../../../src/index.ts";
import { fail, hang, problemFixture, SECRET } from "./problem-fixture.ts";

const WAIT = { maxWait: "15m" } as const;
const HOUR_MS = 3_600_000;
const fine = () => {};
const lost: Handler = (_, { step }) => step.wait("confirmed");
const declineInLane: Handler = ({ lane }) => lane === "acme" && Promise.reject(new UnrecoverableError(SECRET));
const inLane = () => ({ lane: "acme" });

describe("workers", () => {
  it.each(["job", "lane", "delay", "cron"])("a %s without a worker is a problem after ten minutes", async (kind) => {
    const { queue, advance, codes, only, start } = problemFixture();
    if (kind === "cron") await queue.upsertJobScheduler("fine", { pattern: "1 * * * *" });
    else await queue.add("fine", {}, { ...(kind === "lane" && inLane()), ...(kind === "delay" && { delay: 1 }) });
    await advance("9m");
    expect(await codes()).toEqual([]);
    await only("no_worker", { maxWait: "5m" });
    await advance("9m");
    await only("no_worker", WAIT);
    expect(await codes({ ...WAIT, ignore: ["no_worker"] })).toEqual(kind === "cron" ? [] : ["long_wait"]);
    start({ fine });
    await advance("1m");
    expect(await codes(WAIT)).toEqual([]);
  });

  it.each([0, 1000])("a paused lane's jobs neither hasten nor hide no_worker (delay %i)", async (delay) => {
    const { queue, add, advance, codes, only } = problemFixture();
    await add(12, "fine", (at) => ({ lane: `t${at}`, delay }));
    for (let at = 0; at < 12; at++) await queue.lane(`t${at}`).pause();
    await advance("2h");
    await add(1, "fine", () => ({ lane: "acme", delay }));
    await advance("1m");
    expect(await codes()).toEqual([]);
    await advance("10m");
    await only("no_worker");
  });

  it("a long run is a problem only once its progress stands still", async () => {
    const { add, advance, codes, only, start, sleep } = problemFixture();
    start({
      async video(_, { progress }) {
        for (let part = 0; part < 20; part++) await progress({ part: Math.min(part, 6) }).then(() => sleep(300_000));
      },
    });
    await add(1, "video");
    await advance("55m");
    expect(await codes()).toEqual([]);
    await advance("10m");
    await only("long_run");
  });

  it("a missing handler stays a problem if a worker delays its job again during the check", async () => {
    const { world, add, advance, only, start } = problemFixture();
    start({ fine });
    await add(1, "fnie");
    await advance("20m");
    const command = world.connection.command.bind(world.connection);
    vi.spyOn(world.connection, "command").mockImplementationOnce(async (parts) => {
      const time = await command(parts);
      await advance("30s");
      return time;
    });
    await only("no_handler");
  });

  it("a deploy's gap is no problem, and the job that it requeues is ready from then", async () => {
    const { queue, add, advance, codes, start } = problemFixture();
    const worker = start({ hang }, { timeout: "4h" });
    await add(1, "hang", inLane);
    await advance("1m");
    await add(1, "hang");
    await advance("1h");
    expect(await codes()).toEqual([]);
    await Promise.all([worker.close({ timeout: "1s" }), advance("1m")]);
    expect(await codes()).toEqual([]);
    expect(await queue.oldestPendingAge(inLane())).toBeLessThanOrEqual(60_000);
  });

  it("the job of a killed worker is ready from its recovery", async () => {
    const { world, queue, add, advance, start } = problemFixture();
    await add(1, "hang");
    await new Jobs(world.connection)
      .claim("work", HOUR_MS)
      .then((job) =>
        world.connection.command(["HSET", `emq:{work}:job:${job!.id}`, "started_at", String(world.clock.now())]),
      );
    await queue.pause();
    await advance("1h");
    start({ hang });
    await advance("5m");
    expect(await queue.oldestPendingAge()).toBeLessThanOrEqual(300_000);
  });

  it("a lease is a sign of a worker that is not listed, until ten minutes after it ends", async () => {
    const { world, add, advance, codes, only } = problemFixture();
    await add(2, "fine");
    await new Jobs(world.connection).claim("work", HOUR_MS);
    await advance("65m");
    expect(await codes()).toEqual([]);
    await advance("10m");
    await only("no_worker");
  });

  it("a missing handler is a problem once a deploy would be over", { tags: "slow" }, async () => {
    const { add, advance, codes, only, start, follow } = problemFixture();
    start({ fine });
    await add(1, "later", () => ({ delay: "1d" }));
    await add(3, "fnie");
    await advance("5m");
    expect(await codes()).toEqual([]);
    await advance("15m");
    await follow(await only("no_handler", WAIT));
    expect(await codes(WAIT)).toEqual([]);
  });

  it("a missing handler stays a problem while its job waits in a lane for a busy worker", async () => {
    const { add, advance, only, start, sleep } = problemFixture();
    start({ slow: () => sleep(100_000) });
    await add(1, "fnie", inLane);
    await add(12, "slow", () => ({ lane: "globex" }));
    await advance("11m");
    for (let checks = 0; checks < 5; checks++) await advance("1m").then(() => only("no_handler"));
  });

  it("a hung job that fills the queue's concurrency limit explains the backlog", async () => {
    const { queue, add, advance, only, start } = problemFixture();
    await queue.setLimits({ concurrency: 1 });
    start({ hang }, { concurrency: 5 });
    await add(2, "hang");
    await advance("40m");
    await only("long_run", WAIT);
  });

  it("a hung job explains the backlog, and a job that usually takes hours does not hide it", {
    tags: "slow",
  }, async () => {
    const { add, advance, codes, only, start, follow, sleep } = problemFixture();
    start({ fine, hang, video: () => sleep(2 * HOUR_MS) }, { concurrency: 2 });
    await add(1, "video");
    await advance("121m");
    await add(1, "video");
    await advance("40m");
    expect(await codes()).toEqual([]);
    const [hung] = await add(1, "hang");
    await add(3, "fine");
    await advance("40m");
    const problem = await only("long_run", WAIT);
    expect(problem.jobId).toBe(hung!.id);
    await follow(problem);
    expect(await codes(WAIT)).toEqual([]);
  });
});

describe("failures", () => {
  it("a blocked job explains its lane, and does not hide a lane behind a lost message", { tags: "slow" }, async () => {
    const { world, queue, add, advance, codes, only, follow } = problemFixture();
    let ship: () => void = fail;
    await queue.setLimits({ lanes: { ordered: true } });
    const blocks = { ifExhausted: "block", opts: { attempts: 1 } } as const;
    const work = defineQueue("work", { jobs: { fine: {} }, workflows: { order: blocks, lost: blocks } });
    world.worker(work, work.handlers({ fine, lost: lost as never, order: (_, { step }) => step.run("ship", ship) }));
    const [order] = await add(1, "order", inLane);
    await add(3, "fine", inLane);
    await advance("20m");
    const problem = await only("blocked", WAIT);
    expect(problem).toMatchObject({ jobId: order!.id, message: expect.stringContaining('step "ship"') });
    const [holder] = await add(1, "lost", () => ({ lane: "globex" }));
    await add(1, "fine", () => ({ lane: "globex" }));
    await advance("20m");
    expect(await codes(WAIT)).toEqual(["blocked", "long_wait"]);
    ship = fine;
    expect(await follow(problem, 2)).toContain(SECRET);
    expect(await codes()).toEqual([]);
    const wait = await only("long_wait", WAIT);
    expect(wait.jobId).toBe(holder!.id);
    expect(await follow(wait)).toContain("confirmed");
    expect(await codes(WAIT)).toEqual([]);
  });

  it.each([1, 2])("%i workflows whose tries have stopped are checked before they are resumed", async (count) => {
    const { world, add, advance, only } = problemFixture();
    const work = defineQueue("work", { workflows: { order: { ifExhausted: "block" } } });
    world.worker(work, work.handlers({ order: (_, { step }) => step.run("label", (): unknown => 1n) }));
    await add(count, "order");
    await advance("15m");
    const { message, jobId } = await only("blocked");
    expect(message).toContain(
      `has taken effect before you run \`echomq search work --id ${jobId} --blocked --promote\``,
    );
    expect(message.includes("Once you have checked them all")).toBe(count > 1);
  });

  it("a workflow that its called job blocks points to the error in that job's queue", { tags: "slow" }, async () => {
    const { world, add, advance, only, follow } = problemFixture();
    const labels = defineQueue("labels", { jobs: { print: {} } });
    const work = defineQueue("work", { workflows: { order: { ifExhausted: "block" } } });
    world.worker(labels, labels.handlers({ print: fail })).on("failed", () => {});
    world.worker(work, work.handlers({ order: (_, { step }) => step.call("label", labels.job("print", {})) }));
    await add(1, "order");
    await advance("1h");
    const problem = await only("blocked");
    expect(problem.message).toContain("`echomq explain labels ");
    expect(await follow(problem, 1)).toContain(SECRET);
  });

  it("a mismatch is a problem once a deploy would be over", { tags: "slow" }, async () => {
    const { add, advance, codes, only, start } = problemFixture();
    let version = 2;
    start({ order: (_, { step }) => step.version(version).then(() => step.sleep("nap", "1m")) });
    await add(1, "order");
    await advance("1s");
    version = 1;
    await advance("5m");
    expect(await codes()).toEqual([]);
    await advance("10m");
    expect((await only("blocked")).message).toContain("does not match 1 workflow");
  });

  it("a failed clean-up is one problem, until it is repeated", async () => {
    const { queue, advance, codes, only, start, follow } = problemFixture();
    let isDown = true;
    const undo = () => (isDown ? Promise.reject(new UnrecoverableError(SECRET)) : undefined);
    start({ order: (_, { step }) => step.run("charge", fine, { undo }).then(() => step.wait("shipped")) });
    const { id } = await queue.add("order", {});
    await advance("1s");
    await queue.cancel(id);
    await advance("1m");
    await only("clean_up_failed");
    await advance("2h");
    isDown = false;
    expect(await follow(await only("clean_up_failed"))).toContain(SECRET);
    expect(await codes()).toEqual([]);
  });

  it("a busy queue hides its few bounces, but not the death of its nightly job", async () => {
    const { add, advance, codes, only, start, follow } = problemFixture();
    let [sent, isDown] = [0, true];
    start({ mail: () => ++sent === 50 && fail(), invoices: () => isDown && fail() }, { attempts: 1 });
    await add(100, "mail");
    await advance("1s");
    expect(await codes()).toEqual([]);
    await add(1, "invoices");
    await advance("1m");
    isDown = false;
    expect(await follow(await only("dying"))).toContain(SECRET);
    expect(await codes()).toEqual([]);
  });

  it.each(["plain", "flow"])("declined cards in %s jobs are a problem only if they are frequent", async (name) => {
    const { world, add, advance, codes, only } = problemFixture();
    const plain = ({ lane }: { lane?: string | undefined }) =>
      lane === "acme" && Promise.reject(new UnrecoverableError(SECRET));
    const work = defineQueue("work", { jobs: { plain: {} }, workflows: { flow: { ifExhausted: "block" } } });
    world.worker(work, work.handlers({ plain, flow: (job, { step }) => step.run("charge", () => plain(job)) }));
    await add(9, name);
    await add(1, name, inLane);
    await advance("1m");
    expect(await codes()).toEqual([]);
    await add(2, name, inLane);
    await advance("1m");
    await only("dying");
  });

  it("one declined card in a quiet queue is no problem, but one in every hour is", async () => {
    const { add, advance, codes, only, start } = problemFixture();
    start({ charge: declineInLane });
    await add(2, "charge");
    for (const expected of [[], [], ["dying"]]) {
      await advance("61m");
      await add(1, "charge", inLane);
      await advance("1m");
      expect(await codes()).toEqual(expected);
    }
    expect((await only("dying")).message).toMatch(/If that is intended, do not retry.*Otherwise/);
  });

  it("yesterday's success does not excuse a nightly job's UnrecoverableError", async () => {
    const { add, advance, only, start } = problemFixture();
    for (const lane of ["globex", "acme"]) {
      await advance("1d");
      const worker = start({ invoices: declineInLane });
      await add(1, "invoices", () => ({ lane }));
      await advance("1m");
      await worker.close();
    }
    await only("dying");
  });

  it("an outage stays one problem after its first deaths, and its repair includes them", { tags: "slow" }, async () => {
    const { queue, add, advance, codes, only, start, follow } = problemFixture();
    let call: () => void = fail;
    start({ call: () => call() });
    await add(8, "call", (at) => ({ attempts: at < 2 ? 8 : 20, backoff: { type: "fixed", delay: "9m" } }));
    await advance("15m");
    await only("retrying");
    await advance("55m");
    const problem = await only("retrying");
    expect(problem.message).toMatch(/^6 jobs.*2 more died/);
    call = fine;
    await follow(problem);
    expect(await codes()).toEqual([]);
    expect((await queue.getOverview()).counts).toMatchObject({ scheduled: 0, dead: 0 });
  });

  it("the repair of new deaths leaves older dead jobs alone", async () => {
    const { queue, add, advance, only, start, follow } = problemFixture();
    let send: () => void = fail;
    start({ mail: () => send() }, { attempts: 1 });
    const [old] = await add(1, "mail");
    await advance("3h");
    await add(2, "mail");
    await advance("1m");
    send = fine;
    await follow(await only("dying"));
    expect((await queue.searchJobs({ state: "dead" })).jobs).toMatchObject([{ id: old!.id }]);
  });

  it("one command resumes all the workflows that an outage has blocked", async () => {
    const { world, add, advance, codes, only, follow } = problemFixture();
    let ship: () => void = fail;
    const work = defineQueue("work", { workflows: { order: { ifExhausted: "block", opts: { attempts: 1 } } } });
    world.worker(work, work.handlers({ order: (_, { step }) => step.run("ship", ship) }));
    await add(3, "order");
    await advance("1m");
    ship = fine;
    await follow(await only("blocked"), 2);
    expect(await codes()).toEqual([]);
  });

  it("an outage of most calls is a problem, even if more jobs complete than are examined", {
    tags: "slow",
  }, async () => {
    const { add, advance, only, start } = problemFixture();
    start({ call: ({ lane }) => lane === "acme" && fail() }, { concurrency: 50 });
    await add(130, "call", () => ({ lane: "acme", backoff: "12m" }));
    await advance("13m");
    await add(110, "call");
    await advance("2m");
    await only("retrying");
  });

  it("a missed deadline is a death, and a cancellation is not", async () => {
    const { queue, advance, codes, only, start } = problemFixture();
    start({ lost });
    const { id } = await queue.add("lost", {});
    const late = await queue.add("lost", {}, { deadline: "5m" });
    await advance("1m");
    await queue.cancel(id);
    await advance("1m");
    expect(await codes()).toEqual([]);
    await advance("5m");
    expect((await only("dying")).jobId).toBe(late.id);
  });

  it.each(["plain", "flow"])(
    "an outage of the %s jobs of a busy queue is a problem once it lasts",
    { tags: "slow" },
    async (name) => {
      const { add, advance, codes, only, start, follow } = problemFixture();
      let call: () => void = fail;
      start({ fine, plain: () => call(), flow: (_, { step }) => step.run("call", call) });
      await add(6, name, () => ({ delay: "20m", attempts: 20, backoff: { type: "fixed", delay: "4m" } }));
      await advance("25m");
      expect(await codes()).toEqual([]);
      await add(30, "fine");
      await advance("8m");
      call = fine;
      expect(await follow(await only("retrying", WAIT))).toContain(SECRET);
      expect(await codes()).toEqual([]);
    },
  );
});

describe("waits", () => {
  it.each(["queue", "lane"] as const)("a rate limit of the %s is a problem beyond a day", async (scope) => {
    const { add, advance, codes, only, start, follow } = problemFixture();
    const delays = [23 * HOUR_MS, 100 * HOUR_MS];
    start({ call: () => delays.length > 0 && Promise.reject(new RateLimitError(delays.shift(), { scope })) });
    await add(2, "call", inLane);
    await advance("20m");
    expect(await codes()).toEqual([]);
    await follow(await only("long_wait", WAIT));
    await follow(await only("long_rate_limit", WAIT));
    expect(await codes(WAIT)).toEqual([]);
  });

  it.each(["plain", "flow"])("maxWait finds one %s job that is rate-limited again and again", async (name) => {
    const { add, advance, only, start } = problemFixture();
    const plain = () => Promise.reject(new RateLimitError("3m"));
    start({ plain, flow: (_, { step }) => step.run("call", plain) });
    await add(1, name);
    await advance("20m");
    expect((await only("long_wait", WAIT)).message).toContain("RateLimitError");
  });

  it.each(["keep up", "rate limit", "limiter"])(
    "a backlog needs maxWait, and its message says %s",
    { tags: "slow" },
    async (cause) => {
      const { world, queue, add, advance, codes, only, start, sleep, follow } = problemFixture();
      const rate = { max: 1, duration: "5m" } as const;
      const limiter = new Limiter("model", { connection: world.connection, rate });
      if (cause === "rate limit") await queue.setLimits({ rate });
      start({
        "keep up": () => sleep(300_000),
        "rate limit": fine,
        limiter: (_, context) => limiter.run(context, fine),
      });
      await add(10, cause, inLane);
      await advance("14m");
      expect(await codes(WAIT)).toEqual([]);
      await advance("4m");
      expect(await codes()).toEqual([]);
      const problem = await only("long_wait", WAIT);
      expect(problem.message).toContain(cause);
      await follow(problem);
    },
  );

  it.each(["queue", "lane", "worker"] as const)(
    "a paused %s is a problem only beyond maxWait",
    { tags: "slow" },
    async (what) => {
      const { queue, add, advance, codes, only, start, follow } = problemFixture();
      const worker = start({ fine });
      await advance("1s");
      await { queue, lane: queue.lane("acme"), worker }[what].pause();
      await add(2, "fine", (at) => ({ lane: "acme", delay: at }));
      await advance("14m");
      expect(await codes(WAIT)).toEqual([]);
      await advance("1h");
      expect(await codes()).toEqual([]);
      const problem = await only("long_wait", WAIT);
      expect(problem.message).toContain(`${what} is paused`);
      if (what === "worker") worker.resume();
      await follow(problem);
      expect(await codes(WAIT)).toEqual([]);
    },
  );

  it.each(["plain", "flow", "started"])(
    "maxWait follows a %s job that waits hours for a limiter",
    { tags: "slow" },
    async (name) => {
      const { world, queue, add, advance, codes, only, start } = problemFixture();
      const limiter = new Limiter("model", { connection: world.connection, rate: { max: 1, duration: "10h" } });
      const plain: Handler = (_, context) => limiter.run(context, fine);
      start({
        plain,
        flow: (job, context) => context.step.run("call", async () => void (await plain(job, context))),
        started: async (job, context) => [await plain(job, context), await plain(job, context)],
      });
      await add(name === "started" ? 1 : 2, name);
      await advance("1m");
      // The waiting job asks the limiter again after each hour.
      for (let hours = 0; hours < 3; hours++) {
        expect(await codes({ maxWait: "3h" })).toEqual([]);
        world.clock.shift(HOUR_MS);
        await advance("1m");
      }
      expect((await only("long_wait", { maxWait: "3h" })).message).toContain('the limiter "model"');
      expect(await queue.oldestPendingAge()).toBeGreaterThan(3 * HOUR_MS);
    },
  );

  it("the pause of a limiter is not mistaken for its limit, and the advice ends the wait", {
    tags: "slow",
  }, async () => {
    const { world, add, advance, codes, only, start, cli } = problemFixture();
    const paused = new Limiter("crm", { connection: world.connection, concurrency: 5 });
    await paused.pauseFor("20h");
    start({ push: (_, context) => paused.run(context, fine) });
    await add(2, "push");
    await advance("20m");
    expect((await only("long_wait", WAIT)).message).toMatch(/pauseFor stops for another 19h .* limiter\.resume\(\)/);
    expect((await cli("limits", "work")).out).toContain("paused for another 19h");
    await paused.resume();
    await advance("2m");
    expect(await codes(WAIT)).toEqual([]);
  });

  it("maxWait finds a lane that waits for the default rate of lanes", async () => {
    const { queue, add, advance, only, start } = problemFixture();
    await queue.setLimits({ lanes: { rate: { max: 1, duration: "1h" } } });
    start({ fine });
    await add(3, "fine", inLane);
    await advance("20m");
    expect((await only("long_wait", WAIT)).message).toContain("The lane is at its rate limit");
  });

  it("a running job is not said to hold its ordered lane by a wait", async () => {
    const { queue, add, advance, only, start } = problemFixture();
    await queue.setLimits({ lanes: { ordered: true } });
    start({ hang }, { concurrency: 2 });
    const [, waiting] = await add(2, "hang", inLane);
    await advance("20m");
    const problem = await only("long_wait", WAIT);
    expect(problem).toMatchObject({ jobId: waiting!.id, message: expect.stringContaining("an earlier job is slow") });
  });

  it("a paused lane does not hide the backlog of another", async () => {
    const { queue, add, advance, start } = problemFixture();
    start({ hang });
    await queue.lane("acme").pause();
    const [paused] = await add(1, "hang", inLane);
    await advance("1m");
    const [, waiting] = await add(2, "hang", () => ({ lane: "globex" }));
    await advance("20m");
    expect(await queue.getProblems(WAIT)).toMatchObject([{ jobId: waiting!.id }, { jobId: paused!.id }]);
  });

  it("a paused worker does not hide the backlog of another", async () => {
    const { add, advance, only, start } = problemFixture();
    const paused = start({ hang });
    start({ hang });
    await advance("1s");
    await paused.pause();
    await add(2, "hang");
    await advance("20m");
    await only("long_wait", WAIT);
  });

  it("a scheduler is held by a job that snoozes for longer than maxWait", { tags: "slow" }, async () => {
    const { queue, advance, codes, only, start, follow } = problemFixture();
    start({ poll: () => Promise.reject(snooze("7m")), nap: (_, { step }) => step.sleep("nap", "9h") });
    for (const id of ["nap", "poll"]) await queue.upsertJobScheduler(id, { every: "1h", overlap: "skip" });
    await advance("4h");
    expect([await codes(), await codes({ maxWait: "5h" })]).toEqual([[], []]);
    const problem = await only("scheduler_held", WAIT);
    expect(problem.message).toMatch(/"poll" skips runs.* still snoozes/);
    await follow(problem);
    expect(await codes(WAIT)).toEqual([]);
  });

  it("a scheduler is held by the job that has its deduplication ID", async () => {
    const { queue, advance, only, start } = problemFixture();
    start({ lost });
    await queue.upsertJobScheduler("lost", { every: "1h" }, { opts: { deduplication: { id: "sync" } } });
    await advance("4h");
    await only("scheduler_held");
  });

  it("a scheduler is held by a lost message, but not by a sleep", async () => {
    const { queue, advance, codes, only, start, follow } = problemFixture();
    start({ lost, nap: (_, { step }) => step.sleep("nap", "9h") });
    for (const id of ["nap", "lost"]) await queue.upsertJobScheduler(id, { every: "1h", overlap: "skip" });
    await advance("4h");
    await queue.pauseJobScheduler("lost");
    expect(await codes()).toEqual([]);
    await queue.resumeJobScheduler("lost");
    await follow(await only("scheduler_held"));
    expect(await codes()).toEqual([]);
  });
});

it.each([
  [{ maxWait: "soon" }, "invalid_option"],
  [{ ignore: "dying" }, "invalid_option"],
  [{ ignore: ["constructor"] }, "invalid_option"],
  [{ maxwait: "1m" }, "unknown_option"],
])("rejects %j", async (options, code) => {
  await expect(problemFixture().queue.getProblems(options as never)).rejects.toMatchObject({ code });
});
