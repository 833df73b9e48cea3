/**
 * Each sentence of docs/operate/access.md that grants something, tried with the calls that a user would make. The users
 * have only the basic rules and those of the sentence's own section, and the server must deny them nothing.
 *
 * The transfer, cluster, Sentinel and durability tests do the same for their sections.
 */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  defineQueue,
  EventStream,
  FlowProducer,
  type Handler,
  type JobOptions,
  Limiter,
  Queue,
  QueueEvents,
  StreamConsumer,
  Worker,
  type WorkerOptions,
} from "../../../src/index.ts";
import { readText } from "../../project/tidy/repository.ts";
import { accessHeadings, PASSWORD, rulesWith } from "../../servers/integration/connection/access-lines.ts";
import { useServer } from "../../support/server/use-server.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";

const server = useServer({ tcp: true });
const PAGE = readText("docs/operate/access.md").replaceAll("\n", " ");
const TESTED_ELSEWHERE = ["Export and import", "Cluster and Sentinel"];

async function untilAborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
  signal.throwIfAborted();
}

const HANDLERS: Record<string, Handler> = {
  done: (job) => job.log("ran").then(() => 7),
  fails: () => Promise.reject(new Error("no ".repeat(100))),
  runs: (_, { signal }) => untilAborted(signal),
  async waits(_, { step, output }) {
    await step.run("first", () => output("hello"), { undo: () => {} });
    return (await step.wait("go")).data;
  },
  async "runs a step"(_, { step }) {
    await step.run("first", () => {});
    await step.run("second", ({ signal }) => untilAborted(signal));
  },
};

/** The places in which a job can be, which decide the keys that a command touches. */
const PLACES: readonly JobOptions[] = [{}, { lane: "free", priority: 2 }, { lane: "ordered", deadline: "1h" }];

function closing<Client extends { close(options: object): Promise<unknown> }>(client: Client): Client {
  onTestFinished(async () => void (await client.close({ timeout: 0 })));
  return client;
}

function as(username: string) {
  const { url } = server();
  const login = username === "default" ? {} : { username, password: PASSWORD, isReadonly: username === "reader" };
  return { connection: { url, ...login }, logger: SILENT };
}

const queueOf = (user: string, name = "mail") => closing(new Queue(name, as(user)));

function workerOf(user: string, options: WorkerOptions = {}, name = "mail", handlers = HANDLERS) {
  return closing(new Worker(name, handlers, { ...as(user), attempts: 1, removeOnComplete: false, ...options }));
}

async function reaches(queue: Queue, id: string, state: string): Promise<string> {
  await until(async () => (await queue.getState(id)) === state);
  return id;
}

/** The user and the command or key of each entry in `ACL LOG`. */
async function denials(): Promise<string[]> {
  const log = (await server().command("ACL", "LOG")) as string[][];
  return log.map((entry) => ["username", "object"].map((name) => entry[entry.indexOf(name) + 1]).join(" "));
}

/** Declares the test of a sentence. `admin` has every permission. */
function sentence(words: string, sections: readonly string[], test: (admin: Queue) => Promise<unknown>): void {
  for (const section of sections) untested.delete(section);
  it(words, async () => {
    expect(PAGE).toContain(words);
    await server().command("FLUSHALL");
    for (const rule of rulesWith(sections)) await server().command(...rule);
    await server().command("ACL", "LOG", "RESET");
    const admin = queueOf("default");
    await admin.lane("ordered").ordered(true);
    const failure = await test(admin).then(
      () => undefined,
      (error: Error) => error,
    );
    // The log names what is missing, so it comes first.
    expect(await denials(), String(failure)).toEqual([]);
    if (failure !== undefined) throw failure;
  });
}

const untested = new Set(accessHeadings());

/** While `user` cancels a tag, a restricted worker must take the jobs behind its halted ones, in two claims. */
async function cancelUnderHalt(admin: Queue, user: string): Promise<void> {
  // A halt of the test's own keeps the jobs in place for as long as the claims take.
  const halts = "emq:{mail}:halts";
  await server().command("ZADD", halts, String(Date.now() + 600_000), "test\0\0sale");
  for (const place of [{}, {}, {}, ...PLACES]) await admin.add("done", 1, { ...place, tags: ["sale"] });
  const worker = workerOf("worker");
  for (let claims = 0; claims < 2; claims++) {
    const { id } = await admin.add("done", 1);
    await until(async () => (await admin.getState(id)) === "completed" || (await denials()).length > 0);
  }
  expect(await queueOf(user).cancelJobs({ tag: "sale" })).toBe(6);
  expect(await server().command("ZCARD", halts)).toBe(1);
  await worker.close();
}

describe("a producer", () => {
  sentence(
    "adds jobs (also with `jobId` or `deduplication`), updates their data and writes their logs",
    ["Producer"],
    async () => {
      const producer = queueOf("producer");
      for (const [at, place] of PLACES.entries()) {
        const job = await producer.add("done", 1, { ...place, jobId: `order-${at}` });
        await producer.addBulk([
          { name: "done", data: 1, opts: { ...place, delay: "1h", deduplication: { id: "d" } } },
        ]);
        expect(await producer.updateData(job.id, 2)).toBe("ok");
        expect(await producer.log(`order-${at}`, "a line", 1)).toBe(1);
      }
    },
  );

  sentence("Deduplication that replaces, debounces or keeps the last job", ["Replacing jobs"], async (admin) => {
    const producer = queueOf("producer");
    workerOf("default", { concurrency: 9 });
    for (const [at, place] of PLACES.entries()) {
      const replacing = { ...place, deduplication: { id: `r${at}`, replace: true } } as const;
      await producer.add("done", 1, { ...replacing, delay: "1h" });
      const replaced = await producer.add("done", 2, replacing);
      expect(replaced.outcome).toBe("replaced");
      await reaches(admin, replaced.id, "completed");
      const debounced = {
        ...place,
        delay: "1h",
        deduplication: { id: `d${at}`, ttl: "1h", extend: true, replace: true },
      } as const;
      for (const outcome of ["added", "replaced"])
        expect(await producer.add("done", 1, debounced)).toMatchObject({ outcome });
      await admin.cancelJobs({ name: "done" });
      const last = { ...place, deduplication: { id: `k${at}`, keepLastIfActive: true } } as const;
      await reaches(admin, (await producer.add("runs", 1, last)).id, "active");
      for (const data of [2, 3]) await producer.add("done", data, last);
    }
  });

  sentence("as does reusing a finished job's `jobId`", ["Replacing jobs"], async (admin) => {
    const producer = queueOf("producer");
    workerOf("default");
    for (const place of PLACES) {
      for (const [name, state] of [
        ["done", "completed"],
        ["fails", "dead"],
        ["done", "completed"],
      ] as const) {
        await reaches(
          admin,
          (await producer.add(name, 1, { ...place, jobId: "report", replaceFinished: true })).id,
          state,
        );
      }
    }
  });

  sentence("To wait for results", ["Waiting for results"], async () => {
    const producer = queueOf("producer");
    workerOf("default", { removeOnComplete: true });
    for (const [at, place] of PLACES.entries()) {
      expect(await producer.addAndWait("done", 1, { opts: place })).toBe(7);
      await producer.add("done", 1, { ...place, jobId: `order-${at}`, keepResult: "1m" });
      expect(await producer.result(`order-${at}`)).toBe(7);
      await expect(producer.addAndWait("fails", 1, { opts: place })).rejects.toMatchObject({ code: "job_failed" });
    }
    const { id } = await producer.add("done", 1, { delay: "1h" });
    await expect(producer.result(id, { timeout: 20 })).rejects.toMatchObject({ code: "result_timeout" });
  });

  sentence("or cancel active jobs", ["Waiting for results"], async (admin) => {
    const producer = queueOf("producer");
    workerOf("default");
    for (const place of PLACES) {
      for (const name of ["runs", "runs a step"]) {
        const jobId = `${name} ${place.lane}`;
        await reaches(admin, (await producer.add(name, 1, { ...place, jobId })).id, "active");
        await until(async () => name === "runs" || (await admin.getSteps(jobId)).length > 0);
        expect(await producer.cancel(jobId, "stop")).toBe("marked");
        await reaches(admin, jobId, "dead");
      }
    }
  });

  sentence(
    "To cancel waiting jobs, it needs the previous rule too",
    ["Replacing jobs", "Waiting for results"],
    async (admin) => {
      const producer = queueOf("producer");
      workerOf("default");
      for (const place of PLACES) {
        const jobId = `order ${place.lane}`;
        await reaches(admin, (await producer.add("waits", 1, { ...place, jobId })).id, "scheduled");
        expect(await producer.cancel(jobId, "stop")).toBe("marked");
        await producer.add("done", 1, { ...place, jobId, replaceFinished: true, delay: "1h" });
        expect(await producer.cancel(jobId)).toBe("removed");
      }
      const holder = await reaches(admin, (await producer.add("fails", 1, { lane: "ordered" })).id, "dead");
      const behind = await producer.add("done", 1, { lane: "ordered" });
      await producer.cancel(holder);
      await reaches(admin, behind.id, "completed");
    },
  );

  sentence("To cancel or remove jobs by tag or lane", ["Replacing jobs", "Waiting for results", "Halts"], (admin) =>
    cancelUnderHalt(admin, "producer"),
  );

  sentence("Grant this before starting any `QueueEvents` listener", ["Publishing events"], async () => {
    const events = closing(new QueueEvents("mail", as("default")));
    let added = 0;
    await events.on("added", () => added++).waitUntilReady();
    const producer = queueOf("producer");
    for (const place of PLACES)
      await producer.add("done", 1, { ...place, delay: 1, deduplication: { id: `${place.lane}` } });
    await producer.add("done", 1, { deduplication: { id: "free" } });
    await until(() => added === PLACES.length);
  });
});

describe("a worker", () => {
  sentence("claims, acknowledges, adds and removes jobs", [], async (admin) => {
    const own = queueOf("worker");
    workerOf("worker");
    for (const place of PLACES) {
      // An idle worker claims what its own connection adds, which takes another path.
      await until(async () => String(await server().command("CLIENT", "LIST")).includes("cmd=blpop"));
      await reaches(admin, (await own.add("done", 1, place)).id, "completed");
      expect(await own.remove(await reaches(admin, (await own.add("fails", 1, place)).id, "dead"))).toBe("ok");
      expect(await own.remove((await own.add("done", 1, { ...place, delay: "1h" })).id)).toBe("ok");
    }
  });

  sentence("Workers and operators need no further rule", [], async (admin) => {
    for (const user of ["worker", "operator"]) await cancelUnderHalt(admin, user);
  });

  sentence("This optional rule lets a reconnecting worker kill them", ["Worker"], async (admin) => {
    workerOf("worker");
    await until(async () => String(await server().command("CLIENT", "LIST")).includes("cmd=blpop"));
    await server().command("CLIENT", "KILL", "USER", "worker");
    await reaches(admin, (await admin.add("done", 1)).id, "completed");
  });

  sentence(
    "The policies `singleton` and `stately` set a lane limit, which workers delete",
    ["Singleton jobs"],
    async (admin) => {
      workerOf("worker");
      for (const policy of ["singleton", "stately"] as const) {
        const { id } = await queueOf("producer").add("done", 1, { deduplication: { id: policy, policy } });
        await reaches(admin, id, "completed");
      }
    },
  );

  sentence("For the limiter `stripe` and its keys", ["Limiters"], async (admin) => {
    const limiter = closing(
      new Limiter("stripe", { ...as("worker"), concurrency: 1, rate: { max: 9, duration: "1h" } }),
    );
    const hold = vi.fn(untilAborted);
    const limited: Handler = (_, context) => limiter.run(context, () => hold(context.signal), { key: "acme" });
    workerOf("worker", { concurrency: 2 }, "mail", { limited });
    const holder = (await admin.add("limited", 1)).id;
    // A job is active before it has its permit.
    await until(() => hold.mock.calls.length > 0);
    const waiter = await reaches(admin, (await admin.add("limited", 1)).id, "scheduled");
    expect(PAGE).toContain("let `explain`, the dashboard and metrics show who holds the permits");
    for (const queue of [queueOf("reader"), queueOf("operator")]) {
      // The waiter runs several times a second to ask again, and meanwhile it waits for nobody.
      await until(async () => (await queue.explain(waiter)).text.includes(holder));
      expect(await queue.limiters()).toHaveLength(1);
    }
  });

  sentence("For [lane defaults and slot fairness]", ["Tenants"], async (admin) => {
    const lanes = { concurrency: 1, rate: { max: 9, duration: "1h" } } as const;
    await queueOf("operator").setLimits({ lanes, fairness: "slots" });
    workerOf("worker");
    for (const place of PLACES) await reaches(admin, (await queueOf("producer").add("done", 1, place)).id, "completed");
  });

  async function reopenByMessage(admin: Queue): Promise<void> {
    await admin.setLimits({ lanes: { ordered: true } });
    workerOf("worker");
    const holder = await reaches(admin, (await admin.add("waits", 1, { lane: "acme" })).id, "scheduled");
    const { id } = await admin.add("done", 1, { lane: "acme" });
    await until(async () => (await server().command("HEXISTS", "emq:{mail}:ginherited", "acme")) === 1);
    await queueOf("sender").send(holder, "go", 1);
    await reaches(admin, id, "completed");
    expect(await server().command("EXISTS", "emq:{mail}:ginherited")).toBe(0);
  }

  sentence("A message can reopen an ordered lane", ["Tenants", "Steps"], reopenByMessage);

  sentence("which a worker makes later", ["Tenants", "Steps"], async (admin) => {
    for (const rule of rulesWith(["Steps"])) if (rule[2] === "sender") await server().command(...rule);
    await reopenByMessage(admin);
    expect(await denials()).toEqual(["sender emq:{mail}:ginherited"]);
    await server().command("ACL", "LOG", "RESET");
  });
});

sentence("lets workers store and change the `limits`", ["Declared limits", "Tenants"], async (admin) => {
  for (const place of PLACES) await admin.addBulk([1, 2, 3].map((data) => ({ name: "done", data, opts: place })));
  const limitsOf = (max: number) => {
    const rate = { max, duration: "1h" } as const;
    const own = { concurrency: max, rate, maxWaiting: 10 * max };
    return { ...own, lanes: { ...own, ordered: max === 9 }, names: { done: rate }, fairness: "slots" } as const;
  };
  for (const limits of [limitsOf(9), limitsOf(2), {}]) {
    const worker = closing(new Worker(defineQueue("mail", { jobs: { done: {} }, limits }), () => {}, as("worker")));
    await worker.waitUntilReady();
    await worker.close();
    const other = queueOf("default", `like-${Object.keys(limits).length}`);
    await other.setLimits(limits);
    expect({ ...(await admin.limits()), rateLimitedUntil: 0 }).toEqual({ ...(await other.limits()) });
  }
});

sentence("Producers, workers and operators need access to every queue in a flow", ["Flows"], async (admin) => {
  const flows = closing(new FlowProducer(as("producer")));
  const operator = queueOf("operator");
  const add = async (name: string, opts = {}) =>
    (await flows.add({ name: "done", queueName: "mail", children: [{ name, queueName: "files", opts }] })).job.id;
  for (const name of ["mail", "files"]) workerOf("worker", {}, name);
  await reaches(admin, await add("done", { jobId: "one" }), "completed");
  const failed = await reaches(admin, await add("fails"), "dead");
  expect(await operator.retry(failed)).toBe("ok");
  await operator.retryFlow(await reaches(admin, failed, "dead"));
  expect(await operator.remove(await reaches(admin, failed, "dead"))).toBe("ok");
  await operator.cancel(await add("done", { delay: "1h" }));
  expect(await operator.remove(await add("done", { delay: "1h" }))).toBe("ok");
});

sentence("A worker without these permissions logs a warning", ["Cron jobs"], async (admin) => {
  const producer = queueOf("producer");
  // No worker runs yet, so the producer fires what the first schedule owes.
  await producer.upsertJobScheduler("owed", { every: "1d", immediately: true, overlap: "queue" }, { name: "done" });
  await producer.upsertJobScheduler("owed", { pattern: "0 6 1 1 *" }, { name: "done" });
  workerOf("worker");
  for (const overlap of ["allow", "skip", "queue"] as const) {
    await producer.upsertJobScheduler(overlap, { every: 50, limit: 1, overlap }, { name: "done" });
  }
  await until(async () => (await admin.getJobCounts("completed")).completed === 4);
  await producer.upsertJobScheduler("yearly", { pattern: "0 6 1 1 *" }, { name: "done" });
  await producer.runJobScheduler("yearly");
  for (const { id } of (await producer.getJobSchedulers()).schedulers) await producer.removeJobScheduler(id);
});

describe("with steps", () => {
  sentence("A message resumes a job, so a user that sends one can also promote jobs", ["Steps"], async (admin) => {
    const sender = queueOf("sender");
    workerOf("worker");
    for (const place of PLACES) {
      const jobId = `cart ${place.lane}`;
      await sender.send(jobId, "go", 1, { add: { name: "waits", opts: place }, key: "a", keyTtl: "1h" });
      await reaches(admin, jobId, "completed");
      const waiting = await reaches(admin, (await sender.add("waits", 1, place)).id, "scheduled");
      expect(await sender.send(waiting, "go", 1, { key: "b", keyTtl: "1h" })).toBe("sent");
      await reaches(admin, waiting, "completed");
      const dead = await reaches(admin, (await sender.add("fails", 1, place)).id, "dead");
      expect(await sender.send(dead, "go", 1, { ifDead: "keep" })).toBe("kept");
      expect(await sender.promote((await sender.add("done", 1, { ...place, delay: "1h" })).id)).toBe("ok");
    }
  });

  sentence("The operator can also complete a blocked step", [], async (admin) => {
    const stuck: Handler = (_, { step }) => step.run("ship", () => Promise.reject(new Error("no")));
    workerOf("default", { workflows: { stuck: { ifExhausted: "block" } } }, "mail", { stuck });
    for (const place of PLACES) {
      const id = await reaches(admin, (await admin.add("stuck", 1, place)).id, "scheduled");
      const watching = admin.watch(id)[Symbol.asyncIterator]();
      await watching.next();
      await queueOf("operator").completeStep(id, "ship", 7);
      await reaches(admin, id, "completed");
      await watching.return?.();
    }
  });

  sentence("`step.call` needs the rules for flows", ["Flows"], async (admin) => {
    const calls: Handler = (job, { step }) =>
      step.call(
        "child",
        { queueName: "files", name: String(job.data), opts: { attempts: 2, backoff: "1h" } },
        { deadline: job.data === "fails" ? 300 : "1h" },
      );
    workerOf("worker", {}, "mail", { calls });
    workerOf("worker", {}, "files");
    await reaches(admin, (await admin.add("calls", "done")).id, "completed");
    await reaches(admin, (await admin.add("calls", "fails")).id, "dead");
  });

  sentence("The worker rule covers `output`. To [watch]", ["Live output"], async (admin) => {
    const watcher = queueOf("watcher");
    await watcher.add("waits", 1, { jobId: "answer" });
    workerOf("worker");
    const types: string[] = [];
    for await (const { type } of watcher.watch("answer")) {
      if (type === "output") await admin.send("answer", "go", 1);
      types.push(type);
    }
    expect(types).toEqual(expect.arrayContaining(["output", "completed"]));
  });
});

/** Adds a job in each state and place, with and without steps. Returns their IDs by state. */
async function fill(admin: Queue) {
  const worker = workerOf("default", { concurrency: 9 });
  await admin.setLimits({ lanes: { onDead: "continue" } });
  const ids = { completed: [], dead: [], waiting: [], scheduled: [], pending: [] } as Record<string, string[]>;
  for (const place of PLACES) {
    ids["completed"]!.push(await reaches(admin, (await admin.add("done", 1, place)).id, "completed"));
    ids["dead"]!.push(await reaches(admin, (await admin.add("fails", 1, place)).id, "dead"));
    const retrying = await admin.add("fails", 1, { ...place, lane: undefined, attempts: 2, backoff: "1h" });
    ids["scheduled"]!.push(await reaches(admin, retrying.id, "scheduled"));
    ids["waiting"]!.push(await reaches(admin, (await admin.add("waits", 1, place)).id, "scheduled"));
  }
  await worker.close();
  for (const place of PLACES) ids["pending"]!.push((await admin.add("done", 1, place)).id);
  return ids as Record<"completed" | "dead" | "waiting" | "scheduled" | "pending", string[]>;
}

async function readEverything(queue: Queue, ids: readonly string[]): Promise<void> {
  for (const id of ids)
    await Promise.all([queue.getJob(id), queue.explain(id), queue.getSteps(id), queue.getLogEntries(id)]);
  expect((await queue.searchJobs({ payload: "1" })).jobs).toHaveLength(ids.length);
  await Promise.all([queue.searchJobs({ retrying: true }), queue.searchJobs({ blocked: true }), queue.getJobs("dead")]);
  await Promise.all([queue.getOverview(), queue.getJobCounts(), queue.getRunnableCount(), queue.oldestPendingAge()]);
  await Promise.all([queue.getStats(), queue.throughput(), queue.lanes(), queue.topLanes(), queue.workers()]);
  await Promise.all([queue.limits(), queue.retention(), queue.isPaused(), queue.getJobSchedulers(), queue.queues()]);
  expect(await queue.getProblems({ maxWait: 0, ignore: ["no_worker"] })).toMatchObject([
    { code: "dying" },
    { code: "long_wait" },
  ]);
  expect((await queue.doctor()).isClean).toBe(true);
}

describe("a reader", () => {
  sentence("reads jobs and counts, for dashboards", [], async (admin) =>
    readEverything(queueOf("reader"), Object.values(await fill(admin)).flat()),
  );

  sentence("To read flows that include another queue", ["Reader"], async () => {
    const flow = { name: "done", queueName: "mail", children: [{ name: "done", queueName: "files" }] };
    const { job } = await closing(new FlowProducer(as("default"))).add(flow);
    const tree = await closing(new FlowProducer(as("reader"))).getFlow({ id: job.id, queueName: "mail" });
    expect(tree?.children).toHaveLength(1);
    await queueOf("reader").explain(job.id);
  });

  sentence("To listen to events", ["Reader"], async (admin) => {
    const events = closing(new QueueEvents("mail", as("reader")));
    const added = new Promise((resolve) => events.once("added", resolve));
    await events.waitUntilReady();
    await admin.add("done", 1);
    await added;
    await events.close();
  });
});

describe("an operator", () => {
  sentence("reads, pauses, configures and repairs the queue", ["Operator"], async (admin) => {
    const operator = queueOf("operator");
    const ids = await fill(admin);
    await readEverything(operator, Object.values(ids).flat());
    for (const part of [operator, operator.lane("free")]) await part.pause().then(() => part.resume());
    await operator.setLimits({ concurrency: 2, rate: { max: 9, duration: "1s" }, lanes: { concurrency: 1 } });
    await operator.setRetention({ removeOnComplete: 1 });
    await operator.lane("free").rate({ max: 1, duration: "1s" });
    await server().command("ZREM", "emq:{mail}:pending", ids.pending[0]!);
    expect(await operator.doctor({ repair: true })).toMatchObject({ isClean: true, findings: [{ repaired: true }] });
  });

  sentence("pauses, configures", ["Operator"], async (admin) => {
    // The operator cannot use the counter that IDs come from, and must still add the job that is owed.
    const operator = queueOf("operator");
    await operator.upsertJobScheduler("owed", { every: "1d", immediately: true }, { name: "done" });
    await operator.upsertJobScheduler("owed", { pattern: "0 6 1 1 *" }, { name: "done" });
    expect(await admin.getJobCounts("pending")).toEqual({ pending: 1 });
    // It has asked for that counter, and tried to list the queue.
    expect((await denials()).sort()).toEqual(["operator {emq}:ids", "operator {emq}:queues"]);
    await server().command("ACL", "LOG", "RESET");
  });

  sentence("and retries, promotes, cancels and removes jobs", ["Operator"], async (admin) => {
    const operator = queueOf("operator");
    const { dead, scheduled, waiting, pending, completed } = await fill(admin);
    expect([await operator.retry(dead[0]!), await operator.retryJobs({ error: "no" })]).toEqual(["ok", 2]);
    expect([await operator.promote(scheduled[0]!), await operator.promoteJobs({ retrying: true })]).toEqual(["ok", 2]);
    expect(await operator.promoteJobs({ blocked: true })).toBe(0);
    expect([await operator.cancel(pending[0]!), await operator.cancel(waiting[0]!)]).toEqual(["removed", "marked"]);
    expect(await operator.cancel(waiting[1]!, "stuck", { force: true })).toBe("dead");
    expect(await operator.retry(waiting[1]!, { fromStep: "first" })).toBe("ok");
    expect(await operator.remove(completed[0]!)).toBe("ok");
    await operator.cancelJobs({ name: "fails" });
    await operator.removeJobs({ state: "completed" });
    await operator.drain({ scheduled: true, lanes: true });
    await operator.obliterate({ force: true });
  });
});

describe("streams", () => {
  const streamOf = (user: string) => closing(new EventStream("mail", "paid", as(user)));

  sentence("To append and consume", ["Streams"], async () => {
    let deliveries = 0;
    const options = { ...as("worker"), group: "g", from: "start", maxDeliveries: 1 } as const;
    const dead = "emq:{mail}:stream:paid.dead";
    const isDeadLength = (length: number) => async () => (await server().command("XLEN", dead)) === length;
    const storeOld = "for at = 1, 10150 do redis.call('XADD', KEYS[1], '1-' .. at, 'old', '1') end";
    await server().command("EVAL", storeOld, "1", dead);
    const consumer = closing(
      new StreamConsumer("mail", "paid", () => Promise.reject(new Error(`${++deliveries}`)), options),
    );
    await until(isDeadLength(10_000));
    await streamOf("producer").append({ order: "1" });
    await until(isDeadLength(10_001));
    await consumer.close();
    const late = closing(new StreamConsumer("mail", "paid", () => {}, { ...options, group: "late", from: "end" }));
    await late.idle();
    await late.close();
    await server().command("EVAL", storeOld.replace("'1-' .. at", "'*'"), "1", "emq:{mail}:stream:paid");
    expect(await streamOf("default").groups()).toMatchObject([{ group: "g" }, { group: "late", lag: 10_150 }]);
  });

  sentence("To read without a consumer group", ["Streams"], async () => {
    await streamOf("default").append({ order: "1" });
    for await (const { fields } of streamOf("reader").tail({ from: "start" }))
      return expect(fields).toEqual({ order: "1" });
  });

  sentence(
    "Only the operator can turn storage on, with `keepEvents` or the queue option `events`",
    ["Stored events"],
    async (admin) => {
      const operator = closing(new Queue("mail", { ...as("operator"), events: { stream: true } }));
      await operator.waitUntilReady();
      await operator.keepEvents({});
      workerOf("worker");
      await operator.remove(await reaches(admin, (await queueOf("producer").add("fails", 1)).id, "dead"));
      expect(await server().command("XLEN", "emq:{mail}:stream:events")).toBeGreaterThan(3);
    },
  );
});

describe("lasting history", () => {
  const mail = defineQueue("mail", { jobs: { done: {}, fails: {} }, workflows: { waits: {} }, history: { age: "1d" } });
  const withHistory = (user: string, folder: string) => ({ ...as(user), history: `sqlite:${folder}/history.db` });

  sentence(
    "They let workers and operators record endings and archive them, and operators retry past jobs",
    ["Lasting history"],
    async () => {
      const folder = tempFolder();
      const [operator, reader] = ["operator", "reader"].map((user) =>
        closing(new Queue(mail, withHistory(user, folder))),
      );
      const producer = closing(new Queue(mail, { ...as("producer"), history: false }));
      const { id: cancelled } = await producer.add("done", 1, { delay: "1h" });
      await operator!.cancel(cancelled);
      const handlers = { done: HANDLERS["done"]!, fails: HANDLERS["fails"]!, waits: HANDLERS["runs a step"]! };
      const options = { ...withHistory("worker", folder), attempts: 1, removeOnFail: true };
      const worker = closing(new Worker(mail, handlers, options)).on("failed", () => {});
      const failed = (await producer.add("fails", "x".repeat(300_000), { tags: ["t"], jobId: "f" })).id;
      const [done, stepping] = [(await producer.add("done", 1)).id, (await producer.add("waits", 1)).id];
      await reaches(reader!, stepping, "active");
      await operator!.cancel(stepping);
      const endings = async (id: string) => (await reader!.getEndings(id)).map(({ ending }) => ending).join();
      await until(async () => (await Promise.all([done, failed, stepping].map(endings))).every(Boolean));
      await until(async () => (await server().command("EXISTS", "emq:{mail}:past:waiting")) === 0);
      expect(await operator!.retry(failed)).toBe("ok");
      await until(async () => (await endings(failed)) === "dead,dead");
      await worker.close();
      expect(await operator!.eraseHistory({ id: cancelled })).toBe(1);
    },
  );

  sentence(
    "A producer that cancels, replaces or removes jobs ends them",
    ["Replacing jobs", "Waiting for results", "Lasting history", "Cancelling with history"],
    async (admin) => {
      const producer = closing(new Queue(mail, { ...as("producer"), history: false }));
      for (const place of PLACES) {
        const { id } = await producer.add("done", 1, place);
        await admin.log(id, "a line");
        await producer.cancel(id);
      }
      expect(await server().command("ZCARD", "emq:{mail}:past:waiting")).toBe(PLACES.length);
    },
  );

  it("a worker without the rule claims nothing", async () => {
    await server().command("FLUSHALL");
    for (const rule of rulesWith([])) await server().command(...rule);
    const admin = closing(new Queue(mail, { ...as("default"), history: false }));
    const { id } = await admin.add("done", 1);
    const { promise, resolve } = Promise.withResolvers();
    workerOf("worker").on("error", resolve);
    expect(await promise).toMatchObject({ code: "permission", message: expect.stringContaining("COPY") });
    expect(await admin.getState(id)).toBe("pending");
  });
});

describe("a worker does without an optional command", () => {
  untested.delete("Rules");
  it.each(["info", "sadd", "subscribe", "client|unblock"])("%s", async (command) => {
    expect(PAGE).toContain(`\`${command.replace("|", " ").toUpperCase()}\``);
    await server().command("FLUSHALL");
    const without = (part: string) => part.replace(`+${command}`, "+ping");
    for (const rule of rulesWith([])) await server().command(...rule.map(without));
    const admin = queueOf("default");
    workerOf("worker", { lease: 600 });
    await reaches(admin, (await admin.add("done", 1)).id, "completed");
    const id = await reaches(admin, (await admin.add("runs", 1)).id, "active");
    await admin.cancel(id);
    await reaches(admin, id, "dead");
  });
});

it("a missing permission throws `permission`, and `ACL LOG` names the command or key", async () => {
  for (const rule of rulesWith([])) await server().command(...rule);
  await server().command("ACL", "LOG", "RESET");
  await expect(queueOf("worker").pause()).rejects.toMatchObject({ code: "permission" });
  expect(await denials()).toEqual(["worker emq:{mail}:meta"]);
});

it("every section has a test", () => {
  expect([...untested]).toEqual(TESTED_ELSEWHERE);
});
