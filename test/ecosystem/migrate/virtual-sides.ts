/** Both sides of a migration on embedded engines and virtual time. BullMQ's keys are written as BullMQ leaves them. */

import { expect, onTestFinished } from "vitest";
import { borrowed } from "../../../src/core/support/engine-lease.ts";
import { migrate } from "../../../src/integrations/bullmq/migration/migration.ts";
import { MigrationSession } from "../../../src/integrations/bullmq/migration/migration-session.ts";
import { problemText } from "../../../src/integrations/bullmq/migration/problems.ts";
import { findBackendQueues } from "../../../src/integrations/bullmq/migration/rollback/backend-queue.ts";
import { previewRollback, rollBack } from "../../../src/integrations/bullmq/migration/rollback/rollback.ts";
import { findQueues } from "../../../src/integrations/bullmq/migration/source-queue.ts";
import {
  type Observer,
  type Phase,
  summaryOf,
  surveyQueues,
} from "../../../src/integrations/bullmq/migration/survey.ts";
import { recordOf } from "../../../src/integrations/bullmq/queue-store.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { commandsOn, HOUR, NOW, virtualApplication } from "../bullmq/virtual-application.ts";

type Fields = Record<string, string | number>;

interface Options {
  readonly names?: string[];
  readonly onProgress?: Observer["onProgress"];
}

/** The `timestamp` of BullMQ's jobs. */
export const EARLIER = NOW - 1000;

/** Matches a list of problems or notes by a part of each. */
export const saying = (...parts: string[]) => parts.map((part): unknown => expect.stringContaining(part));

/** Interrupts a command when it reports a phase. */
export const stopAt = (wanted: Phase): Options => ({
  onProgress(phase) {
    if (phase === wanted) throw new Error("interrupted");
  },
});

/** Writes one of BullMQ's queues. Each change takes effect before the call returns. */
function oldQueue(from: EmbeddedEngine, name: string) {
  const command = commandsOn(from, `${name}:`);
  const set = (key: string, fields: Fields) => command("HSET", key, ...Object.entries(fields).flat());
  /** `at` is the due time, the finish time or the score. */
  const place = (id: string, state: string, at = NOW) =>
    ["wait", "paused", "active"].includes(state)
      ? command("LPUSH", state, id)
      : command("ZADD", state, state === "delayed" ? at * 4096 : at, id);
  const add = (id: string, state = "wait", fields: Fields = {}, at = NOW) =>
    Promise.all([
      command("HSETNX", "meta", "opts.maxLenEvents", 10_000),
      command("HSETNX", "meta", "version", "bullmq:6.0.0"),
      command("INCR", "id"),
      set(id, { name: id, data: "{}", opts: "{}", timestamp: EARLIER, ...fields }),
      place(id, state, at),
    ]);
  const unlist = (id: string) => Promise.all([command("LREM", "wait", 0, id), command("ZREM", "delayed", id)]);
  return {
    command,
    set,
    add,
    hash: async (key: string) => recordOf((await command("HGETALL", key)) as string[]),
    /** The IDs in a list or sorted set, oldest first. */
    listed: async (key: string) =>
      ["wait", "paused"].includes(key)
        ? ((await command("LRANGE", key, 0, -1)) as string[]).reverse().join(" ")
        : ((await command("ZRANGE", key, 0, -1)) as string[]).join(" "),
    remove: (id: string) => Promise.all([unlist(id), command("DEL", id)]),
    complete: (id: string) =>
      Promise.all([unlist(id), place(id, "completed"), set(id, { ats: 1, atm: 1, finishedOn: NOW })]),
    /** Adds the hourly scheduler `s` with its next run. */
    schedule: (next: number, jobFields: Fields = {}) =>
      Promise.all([
        command("ZADD", "repeat", next, "s"),
        set("repeat:s", { name: "old", every: HOUR, ic: 1 }),
        add(`repeat:s:${next}`, "delayed", { rjk: "s", ...jobFields }, next),
      ]),
  };
}

export async function virtualSides() {
  const world = await virtualApplication();
  const from = new EmbeddedEngine({ ports: createTestPorts({ clock: world.clock, seed: 2 }) });
  onTestFinished(() => from.close());

  /** Runs a command, and adds its problems and notes to the result. */
  async function run<Result extends object>(
    work: (session: MigrationSession, observer: Observer) => Promise<Result>,
    { onProgress = () => undefined }: Options = {},
  ) {
    const [problems, notes]: [string[], string[]] = [[], []];
    const session = new MigrationSession(() => borrowed(world.engine), {
      report: (error) => problems.push(String(error)),
    });
    try {
      const result = await work(session, {
        onProblem: (problem) => problems.push(problemText(problem)),
        onNote: (note) => notes.push(problemText(note)),
        onProgress,
      });
      return { ...result, problems, notes };
    } finally {
      await session.close(false);
    }
  }

  const moveBack =
    (move: typeof rollBack) =>
    (options: Options = {}) =>
      run(async (session, observer) => {
        return await move(await findBackendQueues(session, from, { names: options.names ?? [] }), observer);
      }, options);

  return {
    ...world,
    from,
    run,
    old: oldQueue(from, "bull:main"),
    oldQueue: (name: string) => oldQueue(from, name),
    migrate: (options: Options = {}) =>
      run(async (session, observer) => {
        const { sources } = await findQueues(from, { names: options.names ?? [] });
        const surveys = await surveyQueues(from, sources, observer);
        return { outcome: await migrate({ ...observer, from, session, surveys }), queues: surveys.map(summaryOf) };
      }, options),
    rollBack: moveBack(rollBack),
    preview: moveBack(previewRollback),
  };
}

export type Sides = Awaited<ReturnType<typeof virtualSides>>;
