/** Every public call of `echomq` and `echomq/outbox`: how to make it with a signal, or why it takes none. */

import { DatabaseSync } from "node:sqlite";
import { onTestFinished } from "vitest";
import {
  type AbortOptions,
  Archiver,
  acrossQueues,
  type BulkItems,
  checkReplay,
  copyQueues,
  defineQueue,
  EventStream,
  exportQueues,
  FlowProducer,
  FlowRelay,
  importQueues,
  listQueues,
  type Paged,
  QueueEvents,
  Scheduler,
  StreamConsumer,
} from "../../../src/index.ts";
import { Outbox, outboxMigration } from "../../../src/integrations/outbox/index.ts";
import { openWorld } from "../../support/worlds/test-world.ts";

export const archived = defineQueue("archived", { jobs: { job: {} }, history: { age: "1d" } });

/** A world with one of each client. Its queue `q` is paused, and has no worker. */
export async function openClients() {
  const world = openWorld();
  const { connection } = world;
  const closing = <Client extends AsyncDisposable>(client: Client): Client => {
    onTestFinished(async () => await client[Symbol.asyncDispose]());
    return client;
  };
  const database = new DatabaseSync(":memory:");
  onTestFinished(() => database.close());
  database.exec(outboxMigration("sqlite"));
  const queue = world.queue("q");
  await queue.pause();
  return {
    world,
    connection,
    closing,
    queue,
    database,
    flows: closing(new FlowProducer({ connection })),
    stream: closing(new EventStream("q", "s", { connection })),
    tenant: acrossQueues({ lane: "acme" }, { connection }),
  };
}

export type Clients = Awaited<ReturnType<typeof openClients>>;

type PageOptions = AbortOptions & { readonly size?: number };

const limited = ({ size, signal }: PageOptions) => ({ limit: size ?? 100, signal });
const counted = ({ size, signal }: PageOptions) => ({ count: size ?? 100, signal });

export const PAGED_READS: Record<string, (clients: Clients, options: PageOptions) => Paged<unknown, unknown>> = {
  "Queue.searchJobs": ({ queue }, options) => queue.searchJobs({}, limited(options)),
  "Queue.listJobs": ({ queue }, options) => queue.listJobs("pending", limited(options)),
  "Queue.listIds": ({ queue }, options) => queue.listIds("pending", limited(options)),
  "Queue.lanes": ({ queue }, options) => queue.lanes(limited(options)),
  "Queue.getJobSchedulers": ({ queue }, options) => queue.getJobSchedulers(limited(options)),
  "Queue.getEndings": ({ world }, options) => world.queue(archived).getEndings("daily", limited(options)),
  "EventStream.read": ({ stream }, options) => stream.read(counted(options)),
  "EventStream.readSince": ({ stream }, options) => stream.readSince(0, counted(options)),
  "EventStream.readWindow": ({ stream }, options) => stream.readWindow(0, 2e12, counted(options)),
};

/** Returns the items as another kind of iterable. */
export type Wrap = <Item>(items: Item[]) => BulkItems<Item>;

const NUMBERS = [1, 2, 3];
const jobs = () => NUMBERS.map((data) => ({ name: "job", data }));
const nodes = () => jobs().map((job) => ({ ...job, queueName: "q" }));

/** Each stores three items, and resolves to how many it has stored. */
export const BULK_WRITES: Record<string, (clients: Clients, wrap: Wrap, options?: AbortOptions) => Promise<number>> = {
  "Queue.addBulk": async ({ queue }, wrap, options) => (await queue.addBulk(wrap(jobs()), options)).length,
  "Queue.syncJobSchedulers": async ({ queue }, wrap, options) => {
    const entries = NUMBERS.map((number) => ({ id: `s${number}`, repeat: { every: "1h" } as const }));
    return (await queue.syncJobSchedulers("app", wrap(entries), options)).added.length;
  },
  "FlowProducer.addBulk": async ({ flows }, wrap, options) => (await flows.addBulk(wrap(nodes()), options)).length,
  "FlowProducer.chain": async ({ flows }, wrap, options) => (await flows.chain(wrap(nodes()), options)).length,
  "FlowProducer.addBatch": async ({ flows }, wrap, options) =>
    (await flows.addBatch({ jobs: wrap(nodes()), onComplete: { name: "end", queueName: "q" } }, options)).jobs.length,
  "EventStream.appendBatch": async ({ stream }, wrap, options) =>
    (await stream.appendBatch(wrap(NUMBERS.map((number) => ({ number: String(number) }))), options)).length,
  "Outbox.addBulk": async ({ database }, wrap, options) => {
    database.exec("BEGIN");
    new Outbox("q").addBulk(database, wrap(jobs()) as Iterable<never>, options);
    database.exec("COMMIT");
    return database.prepare("SELECT id FROM echomq_outbox").all().length;
  },
};

type Call = (clients: Clients, options: AbortOptions) => Promise<unknown>;

const consumerOf = ({ connection, closing }: Clients) =>
  closing(new StreamConsumer("other", "s", () => {}, { connection, group: "g", from: "start" }));
const archiverOf = ({ connection, closing }: Clients) => closing(new Archiver(archived, { connection }));
const EVERY_JOB = { since: new Date(0) };

/** The other calls with a signal. The queue has the job `order` in the lane `acme`. */
export const ABORTABLE: Record<string, Call> = {
  "Queue.addAndWait": ({ queue }, options) => queue.addAndWait("job", {}, options),
  "Queue.result": ({ queue }, options) => queue.result("order", options),
  "Job.result": async ({ queue }, options) => await (await queue.getJob("order"))?.result(options),
  "Queue.ask": ({ queue }, options) => queue.ask("order", "status", {}, options),
  "Queue.retryJobs": ({ queue }, options) => queue.retryJobs({}, options),
  "Queue.promoteJobs": ({ queue }, options) => queue.promoteJobs({}, options),
  "Queue.cancelJobs": ({ queue }, options) => queue.cancelJobs(EVERY_JOB, options),
  "Queue.removeJobs": ({ queue }, options) => queue.removeJobs({ state: "pending" }, options),
  "Queue.sendToJobs": ({ queue }, options) => queue.sendToJobs(EVERY_JOB, "paid", {}, { key: "k", ...options }),
  "Queue.clean": ({ queue }, options) => queue.clean({ state: "pending", lanes: true, ...options }),
  "Queue.drain": ({ queue }, options) => queue.drain({ lanes: true, ...options }),
  "Queue.obliterate": ({ queue }, options) => queue.obliterate(options),
  "Queue.eraseHistory": ({ queue }, options) => queue.eraseHistory({ lane: "acme" }, options),
  "Queue.doctor": ({ queue }, options) => queue.doctor(options),
  "Queue.queues": ({ queue }, options) => queue.queues(options),
  "Queue.waitUntilReady": ({ queue }, options) => queue.waitUntilReady(options),
  "Lane.drain": ({ queue }, options) => queue.lane("acme").drain(options),
  "AcrossQueues.jobs": ({ tenant }, options) => Array.fromAsync(tenant.jobs({}, options)),
  "AcrossQueues.cancel": ({ tenant }, options) => tenant.cancel("closed", options),
  "AcrossQueues.erase": ({ tenant }, options) => tenant.erase(options),
  "FlowProducer.waitUntilReady": ({ flows }, options) => flows.waitUntilReady(options),
  "Worker.waitUntilReady": ({ world }, options) => world.worker("other", () => {}).waitUntilReady(options),
  "Worker.pause": ({ world }, options) => world.worker("other", () => {}).pause(options),
  "QueueEvents.waitUntilReady": ({ connection, closing }, options) =>
    closing(new QueueEvents("other", { connection })).waitUntilReady(options),
  "Scheduler.waitUntilReady": ({ connection, closing }, options) =>
    closing(new Scheduler(["other"], { connection })).waitUntilReady(options),
  "FlowRelay.waitUntilReady": ({ connection, closing }, options) =>
    closing(new FlowRelay(["other"], { connection })).waitUntilReady(options),
  "Archiver.waitUntilReady": (clients, options) => archiverOf(clients).waitUntilReady(options),
  "Archiver.flush": (clients, options) => archiverOf(clients).flush(options),
  "StreamConsumer.waitUntilReady": (clients, options) => consumerOf(clients).waitUntilReady(options),
  "StreamConsumer.idle": (clients, options) => consumerOf(clients).idle(options),
  checkReplay: ({ queue }, options) => checkReplay(queue, () => {}, options),
  listQueues: ({ connection }, options) => listQueues({ connection, ...options }),
  exportQueues: ({ connection }, options) => Array.fromAsync(exportQueues({ connection, ...options })),
  importQueues: ({ connection }, options) =>
    importQueues(exportQueues({ connection }), { connection: openWorld().connection, ...options }),
  copyQueues: ({ connection }, options) => copyQueues(connection, openWorld().connection, options),
};

/** By reason. `*.name` stands for that method of every class. */
export const WITHOUT_SIGNAL: Record<string, string> = {
  "follows live changes, so its signal ends the loop without an error": "Queue.watch EventStream.tail",
  "ends with its HTTP request": "sendWatch watchResponse",
  "uses the signal of the handler's context": "Limiter.run Limiter.runAll",
  "must release its resources, or ends with the call that does": "*.close Worker.run StreamConsumer.run closeOnSignal",
  "takes a range of indexes, which skip jobs when others leave, so a loop must use searchJobs": "Queue.getJobs",
  "handles one flow, which must not be left half changed": `
    FlowProducer.add FlowProducer.addDAG FlowProducer.getFlow FlowProducer.removeFlow *.retryFlow`,
  "sends no command": `
    *.on *.once *.off *.toJSON *.isRunning QueueEvents.onJob FlowProducer.onFlowAdded Queue.lane Worker.health
    Worker.isPaused Worker.isPausedRemotely Worker.resume acrossQueues connect createIdGenerator defineQueue
    isEchoMQError isFailure outboxMigration scheduleSlots snooze typed typedChildren withStoredDefaults`,
  "reads or changes one job": `
    Queue.add Outbox.add Queue.getJob *.getState Queue.explain Queue.getSteps Queue.send Queue.cancel Queue.remove
    Job.remove *.retry Queue.completeStep Queue.completeUndo *.promote *.changeDelay *.changePriority *.updateData
    *.updateProgress *.log *.getLogs Queue.getLogEntries Queue.getDeduplicationJobId Queue.removeDeduplicationKey
    Lane.reassign FlowProducer.getProgress`,
  "reads or changes one scheduler": `
    JobScheduler.* Queue.upsertJobScheduler Queue.getJobScheduler Queue.removeJobScheduler Queue.runJobScheduler
    Queue.previewJobScheduler Queue.skipJobScheduler Queue.pauseJobScheduler Queue.resumeJobScheduler`,
  "reads or changes a setting": `
    Queue.pause Queue.resume Queue.isPaused Queue.pauseWorker Queue.resumeWorker Queue.setHistory Queue.setLimits
    Queue.limits Queue.setRetention Queue.retention Queue.keepEvents Queue.keptEvents Queue.setOrder Queue.order
    Lane.pause Lane.resume Lane.limit Lane.maxWaiting Lane.ordered Lane.rate Lane.weight AcrossQueues.pause
    AcrossQueues.resume Limiter.pauseFor Limiter.resume EventStream.archived EventStream.setArchived`,
  "returns a summary of bounded size": `
    Queue.getOverview Queue.getJobCounts Queue.getBlockedCount Queue.getBlockedCounts Queue.getRetryingCount
    Queue.getHeldLaneCount
    Queue.getMemory Queue.count Queue.getRunnableCount Queue.oldestPendingAge Queue.getProblems Queue.getHistoryHealth
    Queue.getStats Queue.throughput Queue.topLanes Queue.limiters Queue.workers Lane.counts Lane.depth Lane.status
    Limiter.status OutboxRelay.stats EventStream.groups`,
  "is one command or statement": `
    EventStream.append EventStream.newest EventStream.length EventStream.trim EventStream.remove
    OutboxRelay.retryFailed`,
};
