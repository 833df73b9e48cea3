/** Runs the shop through a list of faults, and then compares its ledger with the rows. */

import { setTimeout as pause } from "node:timers/promises";
import { expect, type TestContext } from "vitest";
import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { currentBuild } from "../upgrade/release.ts";
import { closing } from "../upgrade/resources.ts";
import { type Member, startNode, startPython } from "./crew.ts";
import type { Database } from "./databases.ts";
import { Ledger } from "./ledger.ts";
import { type Clients, definitionOf, QUEUES, type QueueName, startWorker } from "./shop.ts";
import { ENDINGS_PER_UNIT, PAUSED_LANE, playWave, repeated, type Shop } from "./wave.ts";

export interface Run extends Shop {
  readonly database: Database;
  /** The Node.js workers of `orders`, the worker of `models`, and every process that archives. */
  readonly workers: readonly Member[];
  readonly modelWorkers: readonly Member[];
  readonly archivers: readonly Member[];
}

/** It strikes while waves are under way. */
export type Fault = (run: Run) => Promise<unknown>;

export interface Plan {
  /** At least this many. `ECHOMQ_ENDINGS` overrides it. */
  readonly endings: number;
  readonly connection: Clients["connection"];
  /** Connections of their own for the roles of the ACL rules. */
  readonly roles?: Readonly<Record<"producer" | "worker" | "operator", Clients["connection"]>>;
  readonly database: Database;
  /** Without it, a Node.js worker runs `models`. */
  readonly python?: { readonly interpreter: string; readonly context: TestContext };
  /** For a folder, which only one process can open. */
  readonly isInProcess?: boolean;
  readonly faults: readonly Fault[];
}

const WAVE_SIZE = 5;
const WAVES_AT_ONCE = 3;

const { api } = currentBuild();

export async function expectLedgerHolds(plan: Plan): Promise<void> {
  const { connection, database, faults } = plan;
  const { producer = connection, operator = connection } = plan.roles ?? {};
  const open = (queue: QueueName, options: Api.QueueOptions) =>
    closing(new api.Queue(definitionOf(api, queue), { ...options, logger: SILENT })) as Api.Queue;
  const producing = { connection: producer, history: false, retryOnDisconnect: true } as const;
  const run: Run = {
    database,
    ledger: new Ledger(database),
    folder: tempFolder(),
    producers: { orders: open("orders", producing), models: open("models", producing) },
    operator: open("orders", { connection: operator, history: false }),
    historian: open("orders", { connection: operator, history: database.history }),
    ...(await startCrew(plan)),
  };
  await run.operator.lane(PAUSED_LANE).pause();
  await playWave(run, 1);
  await untilArchived(run);

  const endings = Number(process.env["ECHOMQ_ENDINGS"] ?? plan.endings);
  for (const [at, fault] of faults.entries()) {
    await loadDuring(run, fault, (endings * (at + 1)) / faults.length);
    await run.ledger.sample();
  }

  const queues = QUEUES.map((queue) => open(queue, { connection: operator, history: database.history }));
  for (const queue of queues) await untilIdle(queue);
  await untilArchived(run);
  // Whatever still waits on the server would be a row too many.
  for (const queue of QUEUES)
    await closing(new api.Archiver(queue, { connection, history: database.history, logger: SILENT })).flush();
  await run.ledger.expectEqualsRows();
  expect(run.ledger.size).toBeGreaterThanOrEqual(endings);
  for (const queue of queues) {
    expect((await queue.getProblems()).filter(({ code }) => code.startsWith("history_"))).toEqual([]);
    expect((await queue.doctor()).findings).toEqual([]);
  }
}

export async function untilIdle(queue: Api.Queue): Promise<void> {
  await until(async () => {
    const { outcome } = await repeated(() => queue.getJobCounts("pending", "active", "scheduled", "awaiting_children"));
    return Object.values(outcome).every((count) => count === 0) || (await pause(100, JSON.stringify(outcome)));
  });
}

async function startCrew({ connection: shared, roles, database, python, isInProcess }: Plan) {
  const connection = roles?.worker ?? shared;
  if (isInProcess) {
    for (const queue of QUEUES)
      await closing(startWorker(api, queue, { connection, history: database.history })).waitUntilReady();
    return { workers: [], modelWorkers: [], archivers: [] };
  }
  const place = { connection, database };
  const workers = [startNode("worker", "orders", place), startNode("worker", "orders", place)];
  const third = startNode(python ? "archiver" : "worker", "models", place);
  const archivers = [...workers, third];
  await Promise.all(archivers.map((member) => member.nextLine()));
  const modelWorker = python ? startPython(python.interpreter, connection as string, python.context) : third;
  return { workers, modelWorkers: [modelWorker], archivers };
}

/** Plays waves until the ledger has `size` entries, and small ones from then until the fault is over. */
async function loadDuring(run: Run, fault: Fault, size: number): Promise<void> {
  let isOver = false;
  const load = async (at: number) => {
    while (run.ledger.size + at * WAVE_SIZE * ENDINGS_PER_UNIT < size) await playWave(run, WAVE_SIZE);
    if (at > 0) return;
    for (let isLast = false; !isLast; isLast = isOver) await playWave(run, 1).then(() => pause(200));
  };
  const loads = Array.from({ length: WAVES_AT_ONCE }, (_, at) => load(at));
  await Promise.all([fault(run).finally(() => (isOver = true)), ...loads]);
}

/** Waits for the run's own archivers. If rows are missing for good, the comparison says which. */
async function untilArchived({ ledger }: Run): Promise<void> {
  const hasAll = async () => (await ledger.countRows().catch(() => 0)) >= ledger.size || (await pause(200, false));
  await until(hasAll).catch(async (error: unknown) => {
    await ledger.expectEqualsRows();
    throw error;
  });
}
