/**
 * One scenario for each row of the table. Random programs rarely hit the moment at which a guarantee breaks, so each
 * scenario aims at it. That proves a "no" as well as a "yes".
 */

import type * as Api from "../../../../src/index.ts";
import type { Deployment } from "./deployments.ts";

export interface Scene extends Pick<Deployment, "queueOn"> {
  readonly queue: (name: string) => Api.Queue;
  readonly worker: (name: string, handler: Api.Handler) => Api.Worker;
  readonly flows: Api.FlowProducer;
  /** Runs a plain command on the server that owns its key. */
  readonly command: (...parts: string[]) => Promise<unknown>;
  /** Resolves to whether `test` came true in time. Errors count as not yet. */
  readonly eventually: (test: () => boolean | Promise<boolean>) => Promise<boolean>;
}

/** A scenario sets up before the event, and returns what it does during and after it. */
type Scenario = (scene: Scene) => Promise<{
  /** Resolves once the damage is set up. If the guarantee holds, that may never happen. */
  during(): Promise<unknown>;
  hasHeld(): Promise<boolean>;
}>;

export interface Row {
  /** The checker's rules for this row, by their numbers in oracle.ts. */
  readonly guarantees: readonly number[];
  readonly scenario: Scenario;
  /** A single shard loses a consistent part of its history, which does not break this guarantee. */
  readonly breaksOnlyAcrossShards?: boolean;
}

/**
 * Repeats a write until it is confirmed, or reported as not durable. Resolves to whether it was confirmed. On a busy
 * machine a call can time out, and a scenario that has no confirmed write has nothing to lose.
 */
async function isConfirmed(eventually: Scene["eventually"], write: () => Promise<unknown>): Promise<boolean> {
  let hasReturned = false;
  await eventually(() =>
    write().then(
      () => (hasReturned = true),
      (error: Api.EchoMQError) => error.code === "not_durable",
    ),
  );
  return hasReturned;
}

const parentGetsItsResult: Scenario = async ({ queueOn, flows, worker, queue, command, eventually }) => {
  const [parents, children] = [await queueOn("victim", "parent"), await queueOn("other", "child")];
  const flow = await flows.add({ name: "p", queueName: parents, children: [{ name: "c", queueName: children }] });
  return {
    async during() {
      worker(children, () => 42);
      await eventually(async () => (await queue(parents).getState(flow.job.id)) === "pending");
      await eventually(async () => (await command("EXISTS", `emq:{${children}}:flow:outbox`)) === 0);
    },
    async hasHeld() {
      let results: unknown[] | undefined;
      worker(parents, async (_, context) => {
        results = (await context.children.results()).map(({ result }) => result);
      });
      return (await eventually(() => results !== undefined)) && results[0] === 42;
    },
  };
};

/** Runs two jobs of an ordered lane, and judges the runs once the queue is empty. */
function runsOfOrderedLane(isRight: (runs: { name: string; token: number }[]) => boolean): Scenario {
  return async ({ queueOn, queue, worker, eventually }) => {
    const lane = queue(await queueOn("victim", "lane"));
    await lane.lane("l").ordered(true);
    const jobs = await lane.addBulk(["a", "b"].map((name) => ({ name, data: {}, opts: { lane: "l" } })));
    const runs: { name: string; token: number }[] = [];
    const isEmpty = async () => (await lane.getState(jobs[1].id)) === "absent";
    return {
      during() {
        worker(lane.name, ({ name }, { token }) => void runs.push({ name, token }));
        return eventually(isEmpty);
      },
      hasHeld: async () => (await eventually(isEmpty)) && isRight(runs),
    };
  };
}

const troubleUsesNoAttempt: Scenario = async ({ queueOn, queue, worker, eventually }) => {
  const jobs = queue(await queueOn("victim", "busy"));
  const { id } = await jobs.add("a", 0, { attempts: 1, removeOnComplete: false });
  let [hasStarted, isOver] = [false, false];
  worker(jobs.name, async (job) => {
    hasStarted = true;
    for (let step = 1; ; step++) {
      await Promise.all([job.updateData(step), job.log("line"), new Promise((resolve) => setTimeout(resolve, 200))]);
      if (isOver) return;
    }
  });
  await eventually(() => hasStarted);
  return {
    during: () => Promise.resolve(),
    hasHeld() {
      isOver = true;
      return eventually(async () => (await jobs.getState(id)) === "completed");
    },
  };
};

const addedJobStays: Scenario = async ({ queueOn, queue, eventually }) => {
  const jobs = queue(await queueOn("victim", "added"));
  const ids = [(await jobs.add("before", {})).id];
  return {
    during: () => isConfirmed(eventually, async () => ids.push((await jobs.add("during", {})).id)),
    hasHeld: () => eventually(async () => !(await Promise.all(ids.map((id) => jobs.getState(id)))).includes("absent")),
  };
};

const cancelledJobStaysAway: Scenario = async ({ queueOn, queue, eventually }) => {
  const jobs = queue(await queueOn("victim", "cancelled"));
  const { id } = await jobs.add("a", {});
  let cancelled: Promise<boolean> | undefined;
  return {
    during: () => (cancelled = eventually(() => jobs.cancel(id).then(() => true))),
    hasHeld: async () => (await cancelled) && (await eventually(async () => (await jobs.getState(id)) === "absent")),
  };
};

const occurrenceKeepsItsId: Scenario = async ({ queueOn, queue, worker, command, eventually }) => {
  const jobs = queue(await queueOn("victim", "cron"));
  const upsert = (id: string) => jobs.upsertJobScheduler(id, { every: "100d", immediately: true });
  await Promise.all(["whole", "half"].map(upsert));
  // An upsert makes two writes. The replica of "half" gets only the first.
  await command("HDEL", `emq:{${jobs.name}}:cron:half`, "id_suffix");
  const ids = { whole: new Set<string>(), half: new Set<string>() };
  let isHalfConfirmed = false;
  const haveRun = async () => {
    const { schedulers } = await jobs.getJobSchedulers();
    const states = schedulers.map(async ({ info }) =>
      info.lastJobId === undefined ? "due" : await jobs.getState(info.lastJobId),
    );
    return (await Promise.all(states)).every((state) => state === "absent");
  };
  let started: Promise<unknown> | undefined;
  return {
    during() {
      // Other schedulers move the counter. Otherwise it could hand out the same number again after the failover.
      // This is not repeated, because after the failover it could move the counter to the lost number.
      started = command("HINCRBY", "{emq}:ids", "schedulers", "1000")
        .catch(String)
        .then(async () => (isHalfConfirmed = await isConfirmed(eventually, () => upsert("half"))))
        .then(() => worker(jobs.name, ({ name, id }) => void ids[name as keyof typeof ids].add(id)));
      return started.then(() => eventually(haveRun));
    },
    async hasHeld() {
      await started;
      return (await eventually(haveRun)) && ids.whole.size === 1 && (!isHalfConfirmed || ids.half.size === 1);
    },
  };
};

/** By the text of the row's first cell. */
export const ROWS: Readonly<Record<string, Row>> = {
  "1: a parent runs, after its children": {
    guarantees: [1],
    scenario: parentGetsItsResult,
    breaksOnlyAcrossShards: true,
  },
  "2: order and exclusivity": {
    guarantees: [2],
    scenario: runsOfOrderedLane((runs) => /^a+b+$/.test(runs.map(({ name }) => name).join(""))),
  },
  "3, 4: no attempt is used, and no worker stops": { guarantees: [3, 4], scenario: troubleUsesNoAttempt },
  "5, 6, 8: what you added stays until it is finished": { guarantees: [5, 6, 8], scenario: addedJobStays },
  "7: a cancelled job stays cancelled": { guarantees: [7], scenario: cancelledJobStaysAway },
  "One piece of work has one job ID": { guarantees: [9], scenario: occurrenceKeepsItsId },
  "Fencing tokens increase, and completed jobs stay completed": {
    guarantees: [10],
    scenario: runsOfOrderedLane((runs) => new Set(runs.map(({ name, token }) => name + token)).size === runs.length),
  },
};
