/** A full server is not a job's fault (docs/operate/sizing.md, "A full server"). */

import { Queue } from "../../../../src/index.ts";
import type { TestServer } from "../../../support/server/start-server.ts";
import { ALWAYS, type ClientWorld, KEPT } from "../../../support/worlds/client-world.ts";
import { fillTo } from "../../integration/memory/full-server.ts";
import type { Scenario } from "../scenario.ts";

const ONE_ATTEMPT = { ...KEPT, attempts: 1 };

/** The filler stands for another queue's backlog, beside which the memory of connections and scripts is small. */
export async function fill(server: TestServer): Promise<void> {
  await server.command("SETRANGE", "filler", String(32 * 2 ** 20), "x");
  await fillTo(server, 1.05);
}

export const makeRoom = (server: TestServer) => server.command("CONFIG", "SET", "maxmemory", "0");

/** Waits until a claim of the job has ended. Returns `delayed` if that used no attempt, and otherwise its state. */
export async function afterFirstClaim(world: ClientWorld, id: string): Promise<string> {
  let found = "";
  await world.until(async () => {
    const { state, deferred } = (await world.queue.getJob(id))!;
    found = deferred > 0 ? "delayed" : state;
    return ["delayed", "dead", "completed"].includes(found);
  });
  return found;
}

export const FULL_SERVER: readonly Scenario[] = [
  {
    title: "a job whose add a full server refuses uses no attempt, and completes once there is room",
    expected: { whileFull: "delayed", state: "completed", mails: 1 },
    async run(world) {
      const { id } = await world.queue.add("add", {}, ONE_ATTEMPT);
      await fill(world.server);
      world.work();
      const whileFull = await afterFirstClaim(world, id);
      await makeRoom(world.server);
      const { state } = await world.outcome(id);
      return { whileFull, state, mails: await world.closing(new Queue("mail", world.options)).count() };
    },
  },
  {
    title: "a refusal also counts as the cause of an error, but not of an UnrecoverableError",
    expected: { error: "delayed", unrecoverable: "dead" },
    async run(world) {
      const error = await world.queue.add("add", { wrap: "error" }, ONE_ATTEMPT);
      const unrecoverable = await world.queue.add("add", { wrap: "unrecoverable" }, ONE_ATTEMPT);
      await fill(world.server);
      world.work();
      return {
        error: await afterFirstClaim(world, error.id),
        unrecoverable: await afterFirstClaim(world, unrecoverable.id),
      };
    },
  },
  {
    title: "an EchoMQ add that another full server refuses uses no attempt either",
    expected: "delayed",
    async run(world) {
      const other = await world.otherServer();
      await other.command("SET", "{emq}:version", "echomq:4.0.0");
      await fill(other);
      const { id } = await world.queue.add("add", { url: other.url }, ONE_ATTEMPT);
      world.work();
      return await afterFirstClaim(world, id);
    },
  },
  {
    title: "an add that a read-only server refuses uses no attempt either",
    expected: "delayed",
    isSlow: true,
    async run(world) {
      const other = await world.otherServer();
      await other.command("SET", "{emq}:version", "echomq:4.0.0");
      await other.command("REPLICAOF", "127.0.0.1", String(world.server.port));
      const { id } = await world.queue.add("add", { url: `${other.url}?commandTimeout=2000` }, ONE_ATTEMPT);
      world.work();
      return await afterFirstClaim(world, id);
    },
  },
  {
    title: "an out-of-memory error from the handler's own cache is an ordinary failure",
    expected: { state: "dead", isOutOfMemory: true },
    async run(world) {
      const cache = await world.otherServer();
      await fill(cache);
      const { id } = await world.queue.add("cache", { url: cache.url }, ONE_ATTEMPT);
      world.work();
      const state = await afterFirstClaim(world, id);
      return { state, isOutOfMemory: (await world.queue.getJob(id))?.lastError?.includes("maxmemory") };
    },
  },
  {
    title: "a worker that starts on a full server without scripts drains it, and its jobs' own errors count",
    expected: [
      { state: "completed", runs: 1 },
      { state: "dead", runs: 10 },
    ],
    async run(world) {
      const good = await world.queue.add("run", {}, KEPT);
      const bad = await world.queue.add("run", { failures: ALWAYS }, { backoff: 1 });
      await world.server.command("SCRIPT", "FLUSH");
      await fill(world.server);
      world.work();
      return [await world.outcome(good.id), await world.outcome(bad.id)];
    },
  },
  {
    title: "after ten refusals in a row, jobs of that name are postponed without running, and other names run",
    expected: { otherName: "completed", hasSparedMost: true, completed: 61, dead: 0 },
    isSlow: true,
    async run(world) {
      const backlog = Array.from({ length: 60 }, () => ({ name: "add", data: {}, opts: ONE_ATTEMPT }));
      const jobs = await world.queue.addBulk(backlog);
      const other = await world.queue.add("run", {}, ONE_ATTEMPT);
      await fill(world.server);
      world.work();
      for (const { id } of jobs) await afterFirstClaim(world, id);
      const otherName = await afterFirstClaim(world, other.id);
      // Ten were refused, and a few more may have run to see if there is room.
      const hasSparedMost = world.runs() < 30;
      await makeRoom(world.server);
      for (const { id } of jobs) await world.outcome(id);
      return { otherName, hasSparedMost, ...(await world.queue.getJobCounts("completed", "dead")) };
    },
  },
];
