/**
 * Both clients under load behind Sentinel, while stale sentinels name a former primary that accepts writes. Each
 * client's producer feeds the other's worker.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "vitest";
import { failOverSentinel, sentinelUrl } from "../../support/server/fail-over.ts";
import { startLoneSentinel, startSentinel } from "../../support/server/start-sentinel.ts";
import { startServer, type TestServer } from "../../support/server/start-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { ClientProcess } from "../../support/worlds/client-process.ts";
import { CLIENT, usePython } from "../python/python-fixture.ts";
import { openQueue } from "../python/remote-producer.ts";

const NODE = `'${process.execPath}' '${join(import.meta.dirname, "program.mjs")}'`;
const PYTHON = `'${usePython(CLIENT)}' '${join(import.meta.dirname, "program.py")}'`;
const PAIRS = [
  { queue: "from-node", producer: NODE, worker: PYTHON },
  { queue: "from-python", producer: PYTHON, worker: NODE },
];
const ADDS_MAX = 20_000;
/** Jobs that must run in each queue before and after each fault. */
const JOBS_AROUND = 100;
/** For each fault, the add that was in flight. */
const FAILED_ADDS_MAX = 2;

const folder = suiteFolder();

/** The server gets a new password before its clients do, and accepts both once each client has been refused. */
async function rotatePassword(server: TestServer, users: readonly string[]): Promise<void> {
  for (const user of users) {
    await server.command("ACL", "SETUSER", user, "resetpass", ">new");
    await server.command("CLIENT", "KILL", "USER", user);
  }
  await until(async () => {
    const refusals = (await server.command("ACL", "LOG", "100")) as unknown[][];
    const isRefusedAgain = (user: string) => refusals.some((entry) => entry.includes(user) && Number(entry[1]) >= 3);
    return users.every(isRefusedAgain) || JSON.stringify(refusals);
  });
  for (const user of users) await server.command("ACL", "SETUSER", user, ">old");
}

it("loses no add and no worker to a paused primary, a stale sentinel and a rotated password", async (context) => {
  const [set, former] = await Promise.all([startSentinel({ downAfterMs: 600_000 }), startServer({ tcp: true })]);
  context.onTestFinished(() => set.stop());
  context.onTestFinished(() => former.stop());
  const stale = await startLoneSentinel(former.port!);
  context.onTestFinished(() => stale.stop());
  const users = PAIRS.flatMap(({ queue }) => [`work-${queue}`, `produce-${queue}`]);
  for (const server of [set.primary, set.replica, former]) {
    for (const user of users) await server.command("ACL", "SETUSER", user, "on", ">old", "~*", "&*", "+@all");
  }

  const start = (command: string, verb: string, queue: string, options: object) => {
    const user = `${verb}-${queue}`;
    const address = sentinelUrl({ name: set.name, sentinels: [stale, ...set.sentinels] });
    // A busy machine can stretch a fault beyond the default timeout.
    const url = `${address.replace("//", `//${user}:old@`)}?commandTimeout=100000`;
    const args = [verb, queue, JSON.stringify(options)];
    const program = new ClientProcess({ command, args, url, path: join(folder, user) });
    context.onTestFinished(async ({ task }) => {
      await program.stop("SIGKILL");
      if (task.result?.state === "fail") process.stderr.write(`${user}:\n${program.log}`);
    });
    return program;
  };
  const end = join(folder, "end");
  const pairs = PAIRS.map(({ queue, producer, worker }) => ({
    queue,
    worker: start(worker, "work", queue, { concurrency: 5, lease: 600_000 }),
    producer: start(producer, "produce", queue, { count: ADDS_MAX, until: end }),
  }));
  const untilMoreRan = () =>
    Promise.all(
      pairs.map(({ worker, producer }) => {
        const before = producer.lines.length;
        return until(() => worker.started.length > before + JOBS_AROUND || worker.hasExited || producer.hasExited);
      }),
    );

  await untilMoreRan();
  await failOverSentinel(set, "frozen");
  set.primary.thaw();
  // It now runs the writes that were waiting.
  await set.primary.command("CLIENT", "UNPAUSE");
  await untilMoreRan();
  await rotatePassword(set.replica, users);
  await untilMoreRan();
  const hadEnded = pairs.map(({ producer }) => producer.hasExited);
  writeFileSync(end, "");

  context.expect({ hadEnded, strayKeys: await former.command("DBSIZE") }).toEqual({
    hadEnded: [false, false],
    strayKeys: 0,
  });
  for (const { queue: name, worker, producer } of pairs) {
    await producer.exited;
    const queue = openQueue(set.replica.url, context, name);
    const unfinished = async () => Object.values(await queue.getJobCounts("pending", "active", "scheduled"));
    await until(async () => worker.hasExited || (await unfinished()).every((count) => count === 0));
    const failed = producer.lines.filter((line) => line.startsWith("failed"));
    const added = producer.lines.filter((line) => !failed.includes(line));
    const ran = new Set(worker.started);
    const states = await Promise.all(added.map((id) => queue.getState(id)));
    context
      .expect({
        name,
        hasWorkerExited: worker.hasExited,
        failed: failed.slice(FAILED_ADDS_MAX),
        lost: added.filter((id, at) => !ran.has(id) || states[at] !== "completed"),
        repeats: worker.started.length - ran.size,
      })
      .toEqual({ name, hasWorkerExited: false, failed: [], lost: [], repeats: 0 });
    context.expect(added.length).toBeGreaterThan(3 * JOBS_AROUND);
  }
});

it("adds no job to a former primary that two of three sentinels name after a restart", async (context) => {
  const keep = (server: TestServer) => {
    context.onTestFinished(() => server.stop());
    return server;
  };
  const [primary, former] = (await Promise.all([startServer({ tcp: true }), startServer({ tcp: true })])).map(keep);
  const configFile = `sentinel monitor main 127.0.0.1 ${primary.port} 9\nsentinel config-epoch main 1\n`;
  const starting = [0, 1].map(() => startLoneSentinel(former.port!));
  const sentinels = (await Promise.all([...starting, startLoneSentinel(primary.port!, { configFile })])).map(keep);
  const restarting = sentinels.slice(0, 2);
  for (const sentinel of restarting) {
    await sentinel.command("SENTINEL", "REMOVE", "main");
    await sentinel.command("SENTINEL", "MONITOR", "main", "127.0.0.1", String(primary.port), "9");
  }
  const url = sentinelUrl({ name: "main", sentinels });
  const end = join(folder, "restarted");
  const producers = PAIRS.map(({ queue, producer: command }) => {
    const args = ["produce", queue, JSON.stringify({ count: ADDS_MAX, until: end })];
    const program = new ClientProcess({ command, args, url, path: join(folder, `restart-${queue}`) });
    context.onTestFinished(() => program.stop("SIGKILL"));
    return program;
  });
  const untilSubscribedAndAdding = async () => {
    for (const sentinel of sentinels) {
      await until(async () => String(await sentinel.command("CLIENT", "LIST")).match(/ sub=5 /g)?.length === 2);
    }
    for (const producer of producers) {
      const before = producer.lines.length;
      await until(() => producer.lines.length > before + JOBS_AROUND);
    }
  };

  await untilSubscribedAndAdding();
  await Promise.all(restarting.map((sentinel) => sentinel.restart()));
  await untilSubscribedAndAdding();
  // Both clients now look the primary up again.
  await primary.command("CLIENT", "KILL", "TYPE", "normal");
  await untilSubscribedAndAdding();
  writeFileSync(end, "");

  context.expect({ strayKeys: await former.command("DBSIZE") }).toEqual({ strayKeys: 0 });
});
