/** Queue definitions: what the compiler infers from them. test/project/package has the messages for mistakes. */

import * as v from "valibot";
import { expectTypeOf, test } from "vitest";
import { z } from "zod";
import {
  BatchWorker,
  type Context,
  checkReplay,
  defineQueue,
  type ExistingJob,
  FlowProducer,
  type JobState,
  type JobsOf,
  Limiter,
  type Middleware,
  Queue,
  type QueueEventMap,
  QueueEvents,
  type Step,
  typed,
  Worker,
  type WorkflowStep,
} from "../../../src/index.ts";
import { Outbox } from "../../../src/integrations/outbox/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";

const mail = defineQueue("mail", {
  jobs: {
    send: { data: z.object({ tenantId: z.string(), locale: z.string().default("en") }) },
    size: {
      data: v.object({
        tenantId: v.string(),
        at: v.pipe(
          v.string(),
          v.transform((text) => new Date(text)),
        ),
      }),
      result: typed<number>(),
    },
  },
  lane: (data) => data.tenantId,
});
const billing = defineQueue("billing", {
  jobs: { tick: {} },
  workflows: {
    trial: {
      data: z.object({ tenantId: z.string() }),
      result: typed<"paid" | "expired">(),
      messages: { paid: z.object({ cents: z.number() }) },
    },
  },
});
const size = { tenantId: "acme", at: "2030-01-01" };
const withPlan: Middleware<{ plan: string }, { tenantId: string }> = (job, _context, next) =>
  next({ plan: job.data.tenantId });
const passing: Middleware = (_job, _context, next) => next();

test("producers pass a schema's input, and get the declared result", async () => {
  const queue: Queue<JobsOf<typeof mail>> = new Queue(mail);
  await queue.add("send", { tenantId: "acme" });
  expectTypeOf(await queue.addAndWait("size", size)).toEqualTypeOf<number>();
  expectTypeOf(await new Queue(billing).addAndWait("trial", size)).toEqualTypeOf<"paid" | "expired">();
  await new Queue(billing).add("tick");
  await new Queue(billing).send("id", "paid", { cents: 1 }, { add: { name: "trial", data: { tenantId: "acme" } } });
  // @ts-expect-error The producer passes the string, which the schema turns into a Date.
  await queue.add("size", { tenantId: "acme", at: new Date() });
  // @ts-expect-error There is no such message.
  await new Queue(billing).send("id", "payed", { cents: 1 });
});

test("handlers get a schema's output, and what their middleware adds", () => {
  const handlers = mail.handlers(
    {
      send: (job, { plan }) => expectTypeOf([job.data.locale, plan]).toEqualTypeOf<string[]>(),
      size: (job) => job.data.at.getTime(),
    },
    { use: [passing, withPlan] },
  );
  new Worker(mail, handlers).on("completed", (job) => job.name === "size" && job.data.at.getTime());
  void checkReplay(new Queue(mail), handlers);
  void checkReplay(mail, handlers, { connection: "memory:" });
  void new Worker(mail, { send: (job) => job.data.locale.length, size: (job) => job.data.at.getTime() });
  void new Worker(mail, new URL("file:///handlers.js"), { sandbox: "process" });
  void new BatchWorker(mail, (jobs) => void jobs.map((job) => job.data.tenantId));
  mail.handlers({ send: (job) => job.data.locale, size: () => 1 }, { use: [(_job, _context, next) => next()] });
});

test("a workflow's steps know its messages, and the results of the jobs that it calls", () => {
  billing.handlers({
    async tick(_job, { children }) {
      const results = await children.run({ first: mail.job("size", size) });
      expectTypeOf(results.first).toEqualTypeOf<number | undefined>();
    },
    async trial(job, { step }) {
      expectTypeOf(await step.call("size", mail.job("size", size))).toEqualTypeOf<number>();
      await step.call("undone", mail.job("size", size), { undo: ({ result }) => result?.toFixed() });
      await step.call("tree", { ...mail.job("size", size), children: [mail.job("send", job.data)] });
      expectTypeOf(await step.call("again", billing.job("trial", job.data))).toEqualTypeOf<"paid" | "expired">();
      const plain: Step = step;
      expectTypeOf(await plain.call("plain", mail.job("size", size))).toEqualTypeOf<number>();
      expectTypeOf((await step.wait("paid")).data).toEqualTypeOf<{ cents: number }>();
      return "paid";
    },
  });
  billing.handlers({ tick() {}, trial: async () => "paid" });
});

test("every class accepts a definition in place of a name", async () => {
  void new QueueEvents(mail);
  await new FlowProducer({ queues: [mail] }).add({ ...billing.job("trial", size), children: [mail.job("size", size)] });
  expectTypeOf(new Outbox(mail)).toEqualTypeOf<Outbox<JobsOf<typeof mail>>>();
  const world = createTestWorld();
  expectTypeOf(world.queue(mail)).toEqualTypeOf<Queue<JobsOf<typeof mail>>>();
  world.worker(billing, billing.handlers({ tick() {}, trial: async () => "paid" }));
  // @ts-expect-error A queue is not a definition.
  void new Worker(new Queue(mail), () => {});
});

test("data must survive JSON, unless the codec keeps it", () => {
  const data = z.object({ at: z.date() });
  // @ts-expect-error A Date would come back as a string.
  defineQueue("dates", { jobs: { at: { data } } });
  // @ts-expect-error So would a result.
  defineQueue("dates", { jobs: { at: { result: typed<Date>() } } });
  // @ts-expect-error And a message.
  defineQueue("dates", { workflows: { at: { messages: { data } } } });
  defineQueue("dates", {
    jobs: { at: { data, opts: { timeout: "1s", backoff: { type: "fixed" } } } },
    codecKeeps: typed<Date>(),
  });
});

test("step.add, step.send and syncJobSchedulers are checked against definitions", () => {
  billing.handlers({
    tick() {},
    async trial(_job, { step }) {
      expectTypeOf(await step.add("mail", mail.job("send", { tenantId: "acme" }))).toEqualTypeOf<string>();
      // @ts-expect-error The workflow declares no queue by name.
      await step.add("literal", { queueName: "mial", name: "send", data: {} });
      await step.send("tell", billing, "trial-1", "paid", { cents: 900 }, { ifDead: "keep" });
      // @ts-expect-error Wrong data.
      await step.send("tell", billing, "trial-1", "paid", { cents: "900" });
      // @ts-expect-error Unknown message.
      await step.send("tell", billing, "trial-1", "payed", { cents: 900 });
      const plain: Step = step;
      await plain.add("literal", { queueName: "any", name: "send" });
      await plain.send("by name", "any", "order-1", "anything");
      return "paid";
    },
  });
  const queue = new Queue(mail);
  void queue.syncJobSchedulers("app", [{ id: "a", repeat: { every: "1h" }, name: "send", data: { tenantId: "acme" } }]);
  // @ts-expect-error The data belongs to no job.
  void queue.syncJobSchedulers("app", [{ id: "a", repeat: { every: "1h" }, name: "send", data: { tenant: "acme" } }]);
});

test("a workflow without a data schema keeps its messages when it declares a result", () => {
  const orders = defineQueue("orders", {
    workflows: { order: { result: typed<string>(), messages: { approve: typed<{ by: string }>() } } },
  });
  orders.handlers({ order: async (_job, { step }) => (await step.wait("approve")).data.by });
  expectTypeOf(new Queue(orders).addAndWait("order", {})).resolves.toEqualTypeOf<string>();
  // @ts-expect-error The message is misspelt.
  void new Queue(orders).send("id", "aprove", { by: "ada" });
});

test("a limiter accepts the context of a plain job and of a workflow", () => {
  const limiter = new Limiter("api", { concurrency: 1 });
  defineQueue("calls", { jobs: { plain: {} }, workflows: { long: {} } }).handlers({
    plain: (_job, context) => limiter.run(context, () => 1),
    long: (_job, context) => limiter.run(context, () => 1),
  });
});

test("a message name that ends in * types every name with its prefix", () => {
  const messages = { "approve-*": typed<{ by: string }>(), "reject-*": typed<string>(), stop: typed<null>() };
  const purchases = defineQueue("purchases", { workflows: { order: { data: typed<string>(), messages } } });
  purchases.handlers({
    async order({ data: item }, { step }) {
      expectTypeOf((await step.wait(`approve-${item}`)).data).toEqualTypeOf<{ by: string }>();
      expectTypeOf((await step.wait("reject-desk")).data).toEqualTypeOf<string>();
      const reply = await step.wait("review", { for: [`approve-${item}`, "stop"] });
      if (reply.name !== "stop") expectTypeOf(reply.data).toEqualTypeOf<{ by: string }>();
      await step.send("tell", purchases, "id", `reject-${item}`, "Too dear");
      // @ts-expect-error That is the data of a rejection.
      await step.send("tell", purchases, "id", `approve-${item}`, "Too dear");
      // @ts-expect-error The prefix is misspelt.
      await step.wait(`aprove-${item}`);
    },
  });
  const queue = new Queue(purchases);
  void queue.send("id", `approve-${queue.name}`, { by: "ada" });
  // @ts-expect-error That is the data of a rejection.
  void queue.send("id", "approve-desk", "Too dear");
  // @ts-expect-error The prefix is misspelt.
  void queue.send("id", "aprove-desk", { by: "ada" });
});

test("declared progress is checked where it is reported, and typed where it is read", async () => {
  const progress = typed<{ percent: number }>();
  const reports = defineQueue("reports", {
    jobs: { plain: { progress, result: typed<string>() }, other: {} },
    workflows: { long: { data: typed<{ n: number }>(), progress } },
  });
  const limiter = new Limiter("api", { concurrency: 1 });
  reports.handlers({
    async plain(_job, context) {
      await context.progress({ percent: 1 });
      // @ts-expect-error It has another type.
      await context.progress(1);
      return await limiter.run(context, () => "done");
    },
    other: (_job, context) => context.progress("anything"),
    long: (_job, context) => context.progress({ percent: 1 }),
  });
  billing.handlers({ tick() {}, trial: async (_job, context) => (context satisfies Context) && "paid" });
  const queue = new Queue(reports);
  await queue.add("plain");
  const job = await queue.getJob("id");
  if (job?.name === "other") expectTypeOf(job.progress).toBeUnknown();
  else expectTypeOf(job?.progress).toEqualTypeOf<{ percent: number } | undefined>();
  expectTypeOf(await queue.addAndWait("plain", {})).toEqualTypeOf<string>();
  // @ts-expect-error Progress is JSON, whatever the codec keeps.
  defineQueue("dates", { jobs: { at: { progress: typed<Date>() } }, codecKeeps: typed<Date>() });
});

test("a step can return the job from queue.add, which comes back without its methods", async () => {
  const step = {} as WorkflowStep<JobsOf<typeof billing>["trial"]>;
  const add = () => new Queue(mail).add("size", size);
  const added = await step.run("add", add, { undo: ({ result }) => result?.id });
  expectTypeOf([added.id, added.data.at]).toEqualTypeOf<string[]>();
  expectTypeOf(added).not.toHaveProperty("result");
  expectTypeOf((await step.run("maybe", () => (added.id === "" ? undefined : add())))?.id).toEqualTypeOf<
    string | undefined
  >();
  // @ts-expect-error Inside another value, its type would still have the methods.
  await step.run("nested", async () => ({ job: await add() }));
});

test("a job without data makes the members that lane and tags read optional", () => {
  const send = { data: typed<{ tenant: string; to: string }>() };
  const trial = { data: z.object({ tenant: z.string() }) };
  defineQueue("a", {
    jobs: { send, nightly: {}, anything: { data: typed() } },
    workflows: { trial },
    lane: (data) => {
      expectTypeOf(data.tenant).toEqualTypeOf<string | undefined>();
      return data.tenant;
    },
    tags: ({ tenant }) => (tenant === undefined ? [] : [tenant]),
  });
  defineQueue("b", { jobs: { send }, workflows: { nightly: {} }, lane: (data) => data.tenant });
  defineQueue("c", { jobs: { send }, tags: (data) => [data.tenant] });
  // @ts-expect-error: the member is misspelt.
  defineQueue("d", { jobs: { send, nightly: {} }, lane: (data) => String(data.tennant) });
  // @ts-expect-error: the nightly job has no tenant.
  defineQueue("e", { jobs: { send, nightly: {} }, tags: (data) => [data.tenant] });
  // @ts-expect-error: no job declares its data.
  defineQueue("f", { jobs: { nightly: {} }, lane: (data) => String(data.tenant) });
  defineQueue("g", { jobs: { send, nightly: {} }, lane: (data) => (data as { tenant?: string }).tenant });
});

test("any defined queue can be passed as a Queue", () => {
  const erase = (queue: Queue) => queue.cancelJobs({ lane: "acme" });
  const review = {
    data: z.object({ id: z.string() }),
    result: typed<number>(),
    progress: typed<{ page: number }>(),
    messages: { decide: z.object({ ok: z.boolean() }), "note-*": typed<string>() },
    replies: { decide: typed<string>() },
  };
  const reviews = new Queue(defineQueue("b", { workflows: { review } }));
  const bare = new Queue(defineQueue("a", { workflows: { bare: {} } }));
  const mixed = new Queue(defineQueue("c", { jobs: { send: { data: typed<string>() } }, workflows: { review } }));
  const dated = new Queue(defineQueue("d", { workflows: { at: { data: typed<Date>() } }, codecKeeps: typed<Date>() }));
  const plain = new Queue(mail);
  void erase(plain);
  void erase(bare);
  void erase(reviews);
  void erase(mixed);
  void erase(dated);
});

test("a stored job's state is a union that widens to a string", async () => {
  const job = (await new Queue(mail).getJob("a"))!;
  expectTypeOf<typeof job.state>().toEqualTypeOf<JobState>();
  // @ts-expect-error The state is called dead.
  void (job.state === "failed");
  let label = job.state;
  if (job.attempts > 3) label = "late";
  const row = { label, state: job.state };
  row.state = "late";
  void new Set([job.state]).has(row.label);
});

test("a test double with a plain string fits the interfaces that have a state", () => {
  const double = { id: "a", state: "pending" };
  expectTypeOf(double).toExtend<ExistingJob>();
  expectTypeOf(double).toExtend<Pick<QueueEventMap["removed"][0], "state">>();
});
