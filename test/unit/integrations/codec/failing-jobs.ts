/** An encrypted queue whose jobs fail in every way, each with an error that quotes its data. */

import {
  type ConnectionInput,
  type Context,
  defineQueue,
  FlowProducer,
  type Job,
  Queue,
  type QueueDefinition,
  typed,
  UnrecoverableError,
  Worker,
} from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";

export const SECRET = "078-05-1120";

export const codec = withEncryption(json, { keys: [{ id: "k1", key: new Uint8Array(32).fill(7) }], required: true });

const data = typed<string>();
const refusing = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (value: unknown) => ({ issues: [{ message: `bad ${String(value)}` }] }),
  },
} as const;

const JOBS = ["throws", "rejects", "text", "object", "repeats", "retrying", "logs", "late", "parent", "reads"] as const;
const WORKFLOWS = [
  "step",
  "caught",
  "blocked",
  "handler",
  "undo",
  "calls",
  "stuck",
  "overdue",
  "many",
  "cancelled",
] as const;

export const vault = defineQueue("vault", {
  jobs: { ...Object.fromEntries(JOBS.map((name) => [name, { data }])), invalid: { data: refusing } },
  workflows: Object.fromEntries(WORKFLOWS.map((name) => [name, { data, ifExhausted: "block" as const }])),
  codec,
}) as unknown as QueueDefinition;

/** It has the secret in its name, message, code, stack, members and cause. */
function failure(secret: string): Error {
  const error = new AggregateError([new Error(secret)], `Failed query: ${secret}`, { cause: new Error(secret) });
  return Object.assign(error, { name: `E${secret}`, code: secret, stack: `${error.stack}\n    at ${secret}` });
}

function fail(secret: string): never {
  throw failure(secret);
}

function reject(secret: string): never {
  throw new UnrecoverableError(`Declined: ${secret}`, { cause: failure(secret) });
}

type Handlers = Record<string, (job: Job<string>, context: Context) => unknown>;

const child = (name: string, secret: string, opts = {}) => ({ queueName: "vault", name, data: secret, opts });

const handlersOf = (cancel: (job: Job<string>) => unknown): Handlers => ({
  throws: (job) => fail(job.data),
  rejects: (job) => reject(job.data),
  // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- handlers can throw anything
  text: (job) => Promise.reject(job.data),
  // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- handlers can throw anything
  object: (job) => Promise.reject({ ssn: job.data }),
  repeats: (job) => fail(job.attempts < 3 ? job.data : `${job.data} at last`),
  retrying: (job) => fail(job.data),
  late: (job) => fail(job.data),
  invalid() {},
  parent() {},
  async logs(job, { log }) {
    await log(`Saving ${job.data}`);
    fail(job.data);
  },
  async reads(_, { children }) {
    throw new Error(`A child said: ${(await children.failures())[0]?.error}`);
  },
  step: (job, { step }) => step.run("save", () => reject(job.data)),
  async caught(job, { step }) {
    await step.run("save", () => reject(job.data)).catch(() => {});
    await step.sleep("rest", "1d");
  },
  blocked: (job, { step }) => step.run("save", () => fail(job.data)),
  async handler(job, { step }) {
    await step.run("read", () => 1);
    fail(job.data);
  },
  async undo(job, { step }) {
    await step.run("charge", () => 1, { undo: () => reject(job.data) });
    reject(job.data);
  },
  calls: (job, { step }) => step.call("save", child("rejects", job.data)),
  stuck: (job, { step }) => step.call("save", child("retrying", job.data, { backoff: "1m" })),
  overdue: (job, { step }) => step.call("save", child("retrying", job.data, { backoff: "1h" }), { deadline: 1500 }),
  async cancelled(job, { step }) {
    await step.run("charge", () => 1, { undo() {} });
    await Promise.all([
      step.call("save", child("parent", job.data, { delay: "1h" })),
      step.run("quit", () => cancel(job)),
    ]);
  },
  // Its journal is large, so the step that has failed once also gets a copy of its header.
  async many(job, { step }) {
    await step.run("large", () => "x".repeat(40_000));
    await step.run("save", ({ attempt }) => (attempt === 1 ? fail(job.data) : "x".repeat(200)), { attempts: 2 });
    reject(job.data);
  },
});

const ONCE = { attempts: 1 };

/** The options of each job, and the state in which it ends. */
const FATES = {
  throws: [ONCE, "dead"],
  rejects: [{}, "dead"],
  text: [ONCE, "dead"],
  object: [ONCE, "dead"],
  repeats: [{ attempts: 3, backoff: 1 }, "dead"],
  retrying: [{ backoff: "1h" }, "scheduled"],
  logs: [ONCE, "dead"],
  late: [{ backoff: "1h", deadline: 1500 }, "dead"],
  step: [{}, "dead"],
  caught: [{}, "scheduled"],
  blocked: [ONCE, "scheduled"],
  handler: [ONCE, "scheduled"],
  undo: [{}, "dead"],
  calls: [{}, "dead"],
  stuck: [{}, "scheduled"],
  overdue: [{}, "dead"],
  many: [{ backoff: 1 }, "dead"],
  cancelled: [{}, "dead"],
} as const;

/** Starts a worker and adds the jobs. `idOf` finds a job by its name. */
export async function startFailing(connection: ConnectionInput) {
  const options = { connection, logger: { debug() {}, info() {}, warn() {}, error() {} } };
  const queue = new Queue(vault, options) as Queue;
  const unchecked = new Queue("vault", { ...options, codec });
  const flows = new FlowProducer({ ...options, queues: [vault] });
  const handlers = handlersOf(({ id, data }) => queue.cancel(id, `Asked by ${data}`));
  const worker = new Worker(vault, vault.handlers(handlers as never), options);
  for (const [name, [opts]] of Object.entries(FATES)) await queue.add(name, SECRET, { ...opts, jobId: name });
  await unchecked.add("invalid", SECRET, { jobId: "invalid" });
  const parent = await flows.add({ ...child("parent", SECRET), children: [child("rejects", SECRET)] });
  const ignored = child("rejects", SECRET, { onFailure: "ignore" });
  const reads = await flows.add({ ...child("reads", SECRET, ONCE), children: [ignored] });
  await queue.log("retrying", `An operator has seen ${SECRET}`);
  const states = Object.fromEntries(Object.entries(FATES).map(([name, [, state]]) => [name, state]));
  return {
    queue,
    flows,
    idOf: (name: string) => ({ parent: parent.job.id, reads: reads.job.id })[name] ?? name,
    states: { ...states, invalid: "scheduled", parent: "dead", reads: "dead" } as Record<string, string>,
    close: () => Promise.all([worker, queue, unchecked, flows].map((each) => each.close())),
  };
}
