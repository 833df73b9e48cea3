/** A producer's calls. Each that takes an ID also takes a `jobId`. */

import { defineQueue, type Handler, type JobOptions, Queue, Worker } from "../../../../src/index.ts";
import { type ClientWorld, HOUR, KEPT } from "../../../support/worlds/client-world.ts";
import { startOrder } from "../order.ts";
import type { Scenario } from "../scenario.ts";

/** It needs escapes in a key (docs/protocol/jobs.md, "Deduplication and aliases"). */
const JOB_ID = "order {7} 50%";

/** As many tags as a job can have, each as long as a tag can be. */
const TEN_TAGS = Array.from({ length: 10 }, (_, at) => String(at).repeat(256));

const CANCELLED = { error: "job_failed", cancelled: true };

/** Starts a Node.js workflow that charges, and ships once it gets the message `approve`. */
async function waitingOrder(world: ClientWorld) {
  const shop = defineQueue(world.queue.name, { workflows: { order: { ifExhausted: "block" } } });
  const done: unknown[] = [];
  const handlers = shop.handlers({
    async order(_job, { step }) {
      await step.run("charge", () => void done.push("charge"), { undo: () => void done.push("refund") });
      const { data } = await step.wait("approve");
      await step.run("ship", () => void done.push(`ship for ${String(data)}`));
    },
  });
  world.closing(new Worker(shop, handlers, world.options));
  const job = await world.closing(new Queue(shop, world.options)).add("order", {}, { jobId: JOB_ID });
  await world.until(async () => (await job.getState()) === "scheduled");
  return { id: job.id, done };
}

const STATES = ["completed", "dead", "awaiting_children", "active", "pending", "scheduled"];

/** Returns a job for each of `STATES`, with that state as its name and `jobId`. */
async function jobsInEveryState(world: ClientWorld) {
  const untilClosed = new Promise((resolve) => world.closing({ close: async () => resolve(0) }));
  const handlers: Record<string, Handler> = {
    completed: () => 7,
    dead: () => Promise.reject(new Error("down")),
    // With a timeout, the parent is also in the schedule.
    awaiting_children: (_job, { children }) =>
      children.run({ parcel: { queueName: "other", name: "ship" } }, { timeout: HOUR }),
    // It takes the only slot, so the next job waits.
    active: () => untilClosed,
  };
  world.closing(new Worker(world.queue.name, handlers, { ...world.options, concurrency: 1 }));
  const jobs: { id: string }[] = [];
  for (const state of STATES) {
    const delay = state === "scheduled" ? HOUR : 0;
    const job = await world.queue.add(state, {}, { ...KEPT, jobId: state, attempts: 1, delay });
    await world.until(async () => (await job.getState()) === state);
    jobs.push(job);
  }
  return jobs;
}

function byIdOrJobId(by: "ID" | "jobId"): Scenario[] {
  const nameOf = ({ id }: { id: string }, jobId = JOB_ID) => (by === "ID" ? id : jobId);
  return [
    {
      title: `cancel by ${by} removes a waiting job`,
      expected: { replies: ["removed", "gone"], state: "absent" },
      async run(world) {
        const job = await world.queue.add("run", {}, { jobId: JOB_ID });
        const cancel = ["cancel", nameOf(job)];
        return { replies: await world.call([cancel, cancel]), state: await job.getState() };
      },
    },
    {
      title: `cancel by ${by} undoes a waiting workflow`,
      expected: { reply: "marked", done: ["charge", "refund"] },
      async run(world) {
        const order = await waitingOrder(world);
        const [reply] = await world.call([["cancel", nameOf(order)]]);
        if (reply === "marked") await world.until(() => order.done.length === 2);
        return { reply, done: order.done };
      },
    },
    {
      title: `send by ${by} reaches a waiting workflow`,
      expected: { reply: "sent", done: ["charge", "ship for Ada"] },
      async run(world) {
        const order = await waitingOrder(world);
        const [reply] = await world.call([["send", nameOf(order), "approve", "Ada"]]);
        if (reply === "sent") await world.until(() => order.done.length === 2);
        return { reply, done: order.done };
      },
    },
    {
      title: `state by ${by} names every state of a job`,
      expected: [...STATES, "absent"],
      async run(world) {
        const jobs = await jobsInEveryState(world);
        const gone = await world.queue.add("run", {}, { jobId: "gone", delay: HOUR });
        await world.queue.cancel(gone.id);
        const names = [...jobs.map((job, at) => nameOf(job, STATES[at])), nameOf(gone, "gone")];
        return await world.call(names.map((name) => ["state", name]));
      },
    },
    {
      title: `result by ${by} returns a job's result, or fails with its death`,
      expected: [7, { error: "job_failed" }],
      async run(world) {
        const good = await world.queue.add("good", {}, { ...KEPT, jobId: JOB_ID });
        const bad = await world.queue.add("bad", {}, { attempts: 1, jobId: "bad" });
        const handlers = { good: () => 7, bad: () => Promise.reject(new Error("down")) };
        world.closing(new Worker(world.queue.name, handlers, world.options));
        return await world.call([
          ["result", nameOf(good)],
          ["result", nameOf(bad, "bad")],
        ]);
      },
    },
  ];
}

export const PRODUCERS: readonly Scenario[] = [
  ...byIdOrJobId("ID"),
  ...byIdOrJobId("jobId"),
  {
    title: "add with a jobId stores a job that Node.js finds by it, and whose handler sees it",
    expected: { isFound: true, seen: JOB_ID },
    async run(world) {
      const [id] = await world.call([["add", "run", {}, { jobId: JOB_ID, keepResult: HOUR }]]);
      const isFound = (await world.queue.getJob(JOB_ID))?.id === id;
      world.closing(new Worker(world.queue.name, (job) => job.jobId, world.options));
      return { isFound, seen: await world.queue.result(JOB_ID) };
    },
  },
  {
    title: "add with the jobId of a job in any state returns that job's ID, and changes nothing",
    expected: STATES.map((state) => ({ isSame: true, state, hasNewData: false })),
    async run(world) {
      const jobs = await jobsInEveryState(world);
      const ids = await world.call(STATES.map((jobId) => ["add", "run", "new", { jobId }]));
      return await Promise.all(
        jobs.map(async ({ id }, at) => ({
          isSame: ids[at] === id,
          state: await world.queue.getState(id),
          hasNewData: (await world.queue.getJob(id))?.data === "new",
        })),
      );
    },
  },
  {
    title: "addAndWait with the jobId of a finished job gives its result or its death",
    expected: [7, { error: "job_failed" }],
    async run(world) {
      await jobsInEveryState(world);
      return await world.call(["completed", "dead"].map((jobId) => ["addAndWait", "run", {}, { jobId }]));
    },
  },
  {
    title: "addAndWait with the jobId of a waiting job gets its result, although that job keeps none",
    expected: ["first"],
    async run(world) {
      const { id } = await world.queue.add("echo", "first", { jobId: JOB_ID });
      const replies = world.call([["addAndWait", "echo", "second", { jobId: JOB_ID }]]);
      await world.until(async () => (await world.server.command("HEXISTS", world.key(`job:${id}`), "wait")) === 1);
      world.closing(new Worker(world.queue.name, ({ data }) => data, world.options));
      return await replies;
    },
  },
  {
    title: "a jobId is free again once its job is deleted, even if the result is kept",
    expected: ["first", "absent", "second", "second"],
    async run(world) {
      world.closing(new Worker(world.queue.name, ({ data }) => data, world.options));
      return await world.call([
        ["addAndWait", "echo", "first", { jobId: JOB_ID }],
        ["state", JOB_ID],
        ["addAndWait", "echo", "second", { jobId: JOB_ID }],
        ["result", JOB_ID],
      ]);
    },
  },
  {
    title: "an integer is the same jobId as its digits",
    expected: { jobs: 2, jobIds: ["0", "0", "-7", "-7"] },
    async run(world) {
      const ids = await world.call([0, "0", "-7", -7].map((jobId) => ["add", "run", {}, { jobId }]));
      const jobs = await Promise.all(ids.map((id) => world.queue.getJob(id as string)));
      return { jobs: new Set(ids).size, jobIds: jobs.map((job) => job?.jobId) };
    },
  },
  {
    title: "add stores each tag once, and an action by tag reaches the job",
    expected: {
      tags: [["user:7", "größe"], undefined, TEN_TAGS],
      cancelled: 1,
      left: ["absent", "pending", "pending"],
    },
    async run(world) {
      const options = [
        // The tags have their place among the other values of the command.
        { tags: ["user:7", "größe", "user:7"], lane: "acme", jobId: "first", delay: HOUR },
        { tags: [] },
        { tags: [...TEN_TAGS, ...TEN_TAGS] },
      ];
      const ids = (await world.call(options.map((opts) => ["add", "run", {}, opts]))) as string[];
      const tags = await Promise.all(ids.map(async (id) => (await world.queue.getJob(id))?.tags));
      const cancelled = await world.queue.cancelJobs({ tag: "größe" });
      return { tags, cancelled, left: await Promise.all(ids.map((id) => world.queue.getState(id))) };
    },
  },
  {
    title: "addAndWait takes tags",
    expected: [7],
    async run(world) {
      const replies = world.call([["addAndWait", "echo", 7, { tags: ["user:7"] }]]);
      await world.until(async () => (await world.queue.searchJobs({ tag: "user:7" })).jobs.length === 1);
      world.closing(new Worker(world.queue.name, ({ data }) => data, world.options));
      return await replies;
    },
  },
  {
    title: "add refuses tags that are no list, more than ten, or not valid names",
    expected: Array.from({ length: 8 }, () => ({ error: "invalid_option" })),
    run(world) {
      const lists = ["user:7", null, [...TEN_TAGS, "more"], [""], [7], ["{a}"], ["a\0b"], ["é".repeat(129)]];
      return world.call(lists.map((tags) => ["add", "run", {}, { tags }]));
    },
  },
  {
    title: "add refuses a timestamp in place of a duration",
    expected: Array.from({ length: 3 }, () => ({ error: "invalid_option" })),
    run(world) {
      const at = Date.UTC(2030, 0);
      const options = [{ delay: at }, { timeout: at }, { deduplication: { id: "a", ttl: at } }];
      return world.call(options.map((opts) => ["add", "run", {}, opts]));
    },
  },
  {
    title: "add refuses a jobId that looks like a generated ID, is too long, or is neither text nor an integer",
    expected: Array.from({ length: 7 }, () => ({ error: "invalid_job_id" })),
    run: (world) =>
      world.call(
        ["JOB0KHTOWnGLuC", "", "%".repeat(85), "\ud800", 1.5, true, null].map((jobId) => ["add", "run", {}, { jobId }]),
      ),
  },
  {
    title: "a jobId that no job has is reported as missing",
    expected: ["gone", "gone", { error: "job_removed" }],
    run: (world) =>
      world.call([
        ["cancel", "order-8"],
        ["send", "order-8", "approve", "Ada"],
        ["result", "order-8"],
      ]),
  },
  {
    title: "result by jobId returns the kept result of a job that has been deleted",
    expected: [7],
    async run(world) {
      const job = await world.queue.add("good", {}, { jobId: JOB_ID, keepResult: HOUR, removeOnComplete: true });
      world.closing(new Worker(world.queue.name, () => 7, world.options));
      await job.result();
      return await world.call([["result", JOB_ID]]);
    },
  },
  {
    title: "result says that a job was cancelled, but not one that has missed its deadline",
    expected: [CANCELLED, CANCELLED, CANCELLED, { error: "job_failed" }],
    async run(world) {
      const nap: Handler = (_job, { step }) => step.sleep("nap", HOUR);
      world.closing(new Worker(world.queue.name, { nap }, world.options));
      const cancelled = async (options: JobOptions, reason?: string) => {
        const job = await world.queue.add("nap", {}, options);
        await world.until(async () => (await job.getState()) === "scheduled");
        await world.queue.cancel(job.id, reason);
        return job;
      };
      const jobs = await Promise.all([
        cancelled({}),
        cancelled({}, "sold out"),
        cancelled({ removeOnFail: true, keepResult: HOUR }),
        world.queue.add("nap", {}, { deadline: 1 }),
      ]);
      return await world.call(jobs.map(({ id }) => ["result", id]));
    },
  },
  {
    title: "cancelling a dead workflow stops the job that it has called",
    expected: { reply: "gone", child: "absent" },
    isSlow: true,
    async run(world) {
      const order: Handler = (_job, { step }) =>
        Promise.all([
          step.call("ship", { queueName: world.queue.name, name: "ship", opts: { jobId: "shipment", delay: HOUR } }),
          step.run("label", () => Promise.reject(new Error("down"))),
        ]);
      world.closing(new Worker(world.queue.name, { order }, world.options));
      const { id } = await world.queue.add("order", {}, { attempts: 1 });
      await world.outcome(id);
      const child = (await world.queue.getJob("shipment"))!;
      const [reply] = await world.call([["cancel", id]]);
      await world.until(async () => (await child.getState()) !== "scheduled");
      return { reply, child: await child.getState() };
    },
  },
  {
    title: "cancelling a workflow also stops the job that it has called",
    expected: { reply: "marked", ending: { state: "dead", isRefunded: true }, child: "absent" },
    isSlow: true,
    async run(world) {
      const order = await startOrder(world, "run", {}, { queueName: world.queue.name });
      const [reply] = await world.call([["cancel", order.id]]);
      await world.until(async () => (await world.queue.getState(order.id)) === "dead");
      return { reply, ending: await order.ending(), child: await world.queue.getState(order.child) };
    },
  },
  {
    title: "send with a key stores its message only once",
    expected: ["sent", "duplicate", "sent"],
    async run(world) {
      const { id } = await world.queue.add("order", {});
      return await world.call(["first", "first", "second"].map((key) => ["send", id, "approve", "Ada", { key }]));
    },
  },
  {
    title: "send to a dead workflow says that it has finished",
    expected: ["finished"],
    isSlow: true,
    async run(world) {
      const order = await waitingOrder(world);
      await world.queue.cancel(order.id);
      await world.until(async () => (await world.queue.getState(order.id)) === "dead");
      return await world.call([["send", order.id, "approve", "Ada"]]);
    },
  },
  {
    title: "add stores a job with its options",
    expected: { name: "run", data: { text: "żółw" }, lane: "acme", priority: 5, attempts: 7, dueInHours: 2 },
    async run(world) {
      const opts = { lane: "acme", priority: 5, attempts: 7, delay: 2 * HOUR };
      const [id] = (await world.call([["add", "run", { text: "żółw" }, opts]])) as [string];
      const { name, data, lane, priority, options } = (await world.queue.getJob(id))!;
      const dueInHours = Math.round((await world.dueInMs(id)) / HOUR);
      return { name, data, lane, priority, attempts: options.attempts, dueInHours };
    },
  },
  {
    title: "add lists its queue, so that the dashboard and the CLI find it",
    expected: ["models"],
    async run(world) {
      await world.call([["add", "run", {}, {}]]);
      return await world.server.command("SMEMBERS", "{emq}:queues");
    },
  },
  {
    title: "a URL whose password begins with a question mark is refused",
    expected: [{ error: "invalid_connection" }],
    // There is no call, so a client that misreads the URL has no reason to connect.
    run: (world) => world.call([], `redis://user.invalid:?secret@127.0.0.1:${world.server.port}`),
  },
];
