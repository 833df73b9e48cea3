/** What listing jobs returns and sends. `npm run bench -- bullmq-getters` measures its CPU time. */

import { createRedisBackend } from "bullmq";
import { expect, it, onTestFinished } from "vitest";
import { createBackend } from "../../src/integrations/bullmq/index.ts";
import { useServer } from "../server/use-server.ts";
import { Application, connectionTo } from "./application.ts";

const server = useServer({ tcp: true });
const sent = async () => String(await server().command("INFO", "commandstats"));

it("lists the same IDs as BullMQ without a command per job, and reads more jobs than maxPending", async () => {
  const factories = [createRedisBackend, createBackend({ connection: { url: server().url, maxPending: 1000 } })];
  const apps = factories.map(
    (factory, at) => new Application(factory, { connection: connectionTo(server()), prefix: `p${at}` }),
  );
  onTestFinished(async () => void (await Promise.all(apps.map((app) => app.close()))));
  const jobs = Array.from({ length: 1500 }, (_, at) => ({ name: "job", data: {}, opts: { priority: at % 2 } }));
  for (const { queue } of apps) await queue.addBulk(jobs);
  async function compare(start: number, end: number, asc: boolean) {
    const [theirs, ours] = await Promise.all(
      apps.map(({ queue }) => queue.getRanges(["waiting", "prioritized"], start, end, asc)),
    );
    expect(ours).toEqual(theirs);
  }

  await server().command("CONFIG", "RESETSTAT");
  for (const asc of [true, false]) await compare(10, 29, asc);
  await compare(-5, -2, false);
  await compare(0, -1, true);
  expect(await sent()).not.toContain("cmdstat_hmget");

  for (const { queue } of apps) await Promise.all([queue.remove("3"), queue.add("job", {}, { jobId: "new" })]);
  await server().command("CONFIG", "RESETSTAT");
  await compare(0, -1, false);
  expect(await sent()).toContain("cmdstat_hmget:calls=1,");
  expect(await sent()).not.toContain("cmdstat_sort");
  expect(await apps[1]?.queue.getJobs()).toHaveLength(1500);
});
