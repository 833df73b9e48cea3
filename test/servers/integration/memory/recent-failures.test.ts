/**
 * Default retention keeps a week of failures even if they fill the server, and there is a way out of that.
 *
 * @module-tag slow
 */

import { expect, it } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { addDeadEntries } from "../../../support/dead-entries.ts";
import { until } from "../../../support/until.ts";
import { PASSWORD, rulesWith } from "../connection/access-lines.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { recordingPorts } from "../valkey/setup-engine.ts";
import { fillTo } from "./full-server.ts";

const DAY_MS = 86_400_000;

/** Workers have the shipped ACL. */
async function setup() {
  const server = await ownServer({ tcp: true });
  for (const rule of rulesWith([], "mail")) await server.command(...rule);
  const { logger } = recordingPorts();
  const queue = closing(new Queue("mail", { connection: server.url, logger }));
  const connection = server.url.replace("//", `//worker:${PASSWORD}@`);
  const provider = { isUp: false };
  const send = () => (provider.isUp ? undefined : Promise.reject(new Error("HTTP 503")));
  return {
    server,
    queue,
    provider,
    work: () => closing(new Worker("mail", send, { connection, logger, attempts: 1, concurrency: 10 })),
    add: (length: number, opts = {}) =>
      queue.addBulk(Array.from({ length }, () => ({ name: "send", data: "x".repeat(20_000), opts }))),
    fill: (count: number, diedAt: number) =>
      addDeadEntries((parts) => server.command(...parts), { queue: "mail", count, diedAt }),
    reaches: (dead: number) =>
      until(async () => {
        const { counts } = await queue.getOverview();
        return counts.dead === dead && counts.pending + counts.active === 0;
      }),
  };
}

it("a backlog drains into failures on a full server, which has room again once they are retried", async () => {
  const { server, queue, provider, work, add, fill, reaches } = await setup();
  await fill(10_000, Date.now() - 6 * DAY_MS);
  const jobs = await add(200);
  await fillTo(server, 1.2);
  work();
  await reaches(10_200);
  await expect(add(1)).rejects.toMatchObject({ code: "out_of_memory" });
  expect(await queue.getProblems()).toContainEqual(expect.objectContaining({ code: "memory_full" }));

  provider.isUp = true;
  for (const { id } of jobs) await queue.retry(id);
  await reaches(10_000);
  expect([(await add(1)).length, await server.command("ACL", "LOG")]).toEqual([1, []]);
});

it.each([
  ["cleaned", (queue: Queue) => queue.clean({ state: "dead" })],
  ["retried in bulk", (queue: Queue) => queue.retryJobs({})],
])("a full server has room again once its failures are %s", async (_, cure) => {
  const { server, queue, provider, work, add, reaches } = await setup();
  await add(200);
  await fillTo(server, 1.2);
  work();
  await reaches(200);
  provider.isUp = true;
  await cure(queue);
  await reaches(0);
  expect(await add(1)).toHaveLength(1);
});

it("old failures leave a full server although no job dies, also from behind those that must stay", async () => {
  const { server, work, add, fill, reaches } = await setup();
  const kept = await add(130, { removeOnFail: false });
  const first = work();
  await reaches(130);
  await first.close();
  await server.command("ZADD", "emq:{mail}:dead", ...kept.flatMap(({ id }) => [String(Date.now() - 9 * DAY_MS), id]));
  await fill(10_300, Date.now() - 8 * DAY_MS);
  await fillTo(server, 1.5);
  work();
  await reaches(10_130);
  expect(await server.command("ACL", "LOG")).toEqual([]);
});
