/** What must work on a full server, whichever further commands its version refuses. */

import { Readable } from "node:stream";
import { expect } from "vitest";
import { Queue, QueueEvents, Worker } from "../../../../src/index.ts";
import type { TestServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";
import { runJson } from "../../../unit/cli/run.ts";
import { PASSWORD, rulesWith } from "../connection/access-lines.ts";
import { closing } from "../connection/everyday-use.ts";
import { openEngine, recordingPorts } from "../valkey/setup-engine.ts";

/** A server, and the way to it. */
export interface FillableServer {
  readonly server: TestServer;
  /** A `valkey://` URL without a user. */
  readonly url: string;
  readonly setFull: (isFull: boolean) => Promise<unknown>;
}

export const limitMemory = (server: TestServer, isFull: boolean) =>
  server.command("CONFIG", "SET", "maxmemory", isFull ? "1" : "0");

/** A worker and `echomq clean` start with the shipped ACL users, on a full server that has none of their scripts. */
export async function drainAndClean({ server, url, setFull }: FillableServer): Promise<void> {
  for (const rule of rulesWith([])) await server.command(...rule);
  const urlOf = (user: string) => url.replace("//", `//${user}:${PASSWORD}@`);
  const { logger } = recordingPorts();
  const queue = closing(new Queue("mail", { connection: url, logger }));
  const jobs = await queue.addBulk(
    [1, 2, 3].map((data) => ({ name: "send", data, opts: { removeOnComplete: false } })),
  );
  await server.command("SCRIPT", "FLUSH");
  await setFull(true);
  await expect(queue.add("send", 4)).rejects.toMatchObject({ code: "out_of_memory" });

  const ran: unknown[] = [];
  const worker = closing(new Worker("mail", ({ data }) => ran.push(data), { connection: urlOf("worker"), logger }));
  await until(async () => (await queue.getJobCounts("completed")).completed === 3);
  await worker.close();
  expect(ran).toEqual([1, 2, 3]);

  const cleaned = await runJson(["clean", "mail", "completed", "--yes", "--url", urlOf("operator")]);
  expect(cleaned).toMatchObject({ code: 0, json: { removed: 3 } });
  for (const { id } of jobs) expect(await queue.getJob(id)).toBeUndefined();
  expect(await server.command("ACL", "LOG")).toEqual([]);
}

/**
 * While the server is full, a listener and a watcher reconnect, and a worker starts. Returns the codes that their
 * connection has logged by the time that all three have subscribed.
 */
export async function subscribeWhileFull({ server, url, setFull }: FillableServer): Promise<unknown[]> {
  const ports = recordingPorts();
  const options = { connection: openEngine({ connection: url, ports }), logger: recordingPorts().logger };
  const channels = async () => ((await server.command("PUBSUB", "CHANNELS")) as string[]).length;
  const attempts = async () => {
    const statistics = String(await server.command("INFO", "everything"));
    const counts = /^cmdstat_subscribe:calls=(\d+)|^errorstat_OOM:count=(\d+)/gm;
    return [...statistics.matchAll(counts)].reduce((sum, [, calls, refusals]) => sum + Number(calls ?? refusals), 0);
  };
  const queue = closing(new Queue("mail", options));
  const events = closing(new QueueEvents("mail", options));
  const completed: string[] = [];
  events.on("completed", ({ id }) => completed.push(id));
  await events.waitUntilReady();
  const job = await queue.add("send", 1, { delay: "1h" });
  const watched = Readable.from(queue.watch(job.id)).toArray();
  await until(async () => (await channels()) === 2);

  await setFull(true);
  const before = await attempts();
  await server.command("CLIENT", "KILL", "TYPE", "pubsub");
  await until(async () => (await attempts()) >= before + 2);
  const failures = () => options.logger.lines.filter(({ message }) => message.startsWith("Could not subscribe"));
  closing(new Worker("mail", () => "sent", options));
  await until(async () => failures().length > 0 || (await channels()) === 3);
  await setFull(false);

  await until(async () => (await channels()) === 3);
  await queue.promote(job.id);
  await watched;
  await until(() => completed.includes(job.id));
  return ports.logger.lines
    .filter(({ level }) => level === "warn" || level === "error")
    .map(({ fields }) => fields["code"]);
}
