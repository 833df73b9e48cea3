/** Default retention keeps a week of failures while the server has room, and says when it deletes one. */

import { expect, it } from "vitest";
import { createMinter, Queue, Worker, type WorkerOptions } from "../../../../src/index.ts";
import { until } from "../../../support/until.ts";
import { PASSWORD, rulesWith } from "../connection/access-lines.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { recordingPorts } from "../valkey/setup-engine.ts";
import { fillTo } from "./full-server.ts";

const DAY_MS = 86_400_000;
const DEAD = "emq:{mail}:dead";

/** A worker with the shipped ACL, on a queue with 9,990 dead jobs. The first five died eight days ago. */
async function setup(options: WorkerOptions = {}) {
  const server = await ownServer({ tcp: true });
  for (const rule of rulesWith([], "mail")) await server.command(...rule);
  const mint = createMinter({ node: 1, clock: Date.now });
  const entries = Array.from({ length: 9990 }, (_, at) => [Date.now() - (at < 5 ? 8 : 6) * DAY_MS, mint("JOB")]);
  await server.command("ZADD", DEAD, ...entries.flat().map(String));
  const queue = closing(new Queue("mail", { connection: server.url }));
  const { logger } = recordingPorts();
  const connection = server.url.replace("//", `//worker:${PASSWORD}@`);
  let deaths = 0;
  const down = () => Promise.reject(new Error("HTTP 503"));
  const worker = closing(new Worker("mail", down, { connection, logger, attempts: 1, ...options }));
  worker.on("dead", () => deaths++);
  const fail = async (length: number) => {
    const expected = deaths + length;
    await queue.addBulk(Array.from({ length }, () => ({ name: "send", data: {} })));
    await until(() => deaths === expected);
  };
  return {
    server,
    worker,
    fail,
    size: () => server.command("ZCARD", DEAD),
    isAllowed: async () => (await server.command("HEXISTS", "emq:{mail}:metrics:failed", "allowed")) === 1,
    logged: () => logger.lines.flatMap(({ fields }) => (fields["code"] === "FAILURES_DELETED" ? fields["jobs"] : [])),
  };
}

it("keeps the week's failures beyond 10,000, and gives them up once the server is half full", {
  tags: "slow",
}, async () => {
  const { server, worker, fail, size, isAllowed, logged } = await setup();
  // On a server this small, the worker's scripts and buffers alone could take it from 30% to half full.
  await server.command("SETRANGE", "other", String(30 * 2 ** 20), "x");
  await fillTo(server, 0.3);
  await fail(1);
  await until(isAllowed);
  await fail(249);
  expect([await size(), logged()]).toEqual([10_235, []]);

  await fillTo(server, 0.7);
  await fail(1);
  await until(async () => (await size()) === 10_000);
  await worker.close();
  expect([logged(), await isAllowed(), await server.command("ACL", "LOG")]).toEqual([[236], false, []]);
});

it("takes a server without maxmemory to be half full at 128 MB", { tags: "slow" }, async () => {
  const { server, fail, isAllowed } = await setup();
  await server.command("SETRANGE", "other", String(100 * 2 ** 20), "x");
  await fail(1);
  await until(isAllowed);
  await server.command("SETRANGE", "more", String(30 * 2 ** 20), "x");
  await fail(1);
  await until(async () => !(await isAllowed()));
  expect(await server.command("ZCARD", DEAD)).toBe(9992);
});

it("a worker that starts on a nearly full server gives them up although no job dies", { tags: "slow" }, async () => {
  const { server, worker, fail, size, isAllowed } = await setup();
  await fail(1);
  await until(isAllowed);
  await fail(49);
  await worker.close();
  await fillTo(server, 1.1);
  const { logger } = recordingPorts();
  closing(new Worker("mail", () => {}, { connection: server.url, logger }));
  await until(() => logger.lines.some(({ fields }) => fields["jobs"] === 35));
  expect(await size()).toBe(10_000);
});

it("a count that the user has chosen is exact, and deletes in silence", { tags: "slow" }, async () => {
  const { worker, fail, size, isAllowed, logged } = await setup({ removeOnFail: 10_000 });
  await fail(30);
  await worker.close();
  expect([await size(), await isAllowed(), logged()]).toEqual([10_000, false, []]);
});
