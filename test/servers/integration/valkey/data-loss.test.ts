/** The warnings after a server has come back without its data. */

import * as bullmq from "bullmq";
import { expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { createBackend } from "../../../../src/integrations/bullmq/index.ts";
import { WIRE_VERSION } from "../../../../src/protocol/wire-version.ts";
import { startFaultProxy } from "../../../support/server/fault-proxy.ts";
import type { TestServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { openEngine, recordingPorts } from "./setup-engine.ts";

async function setup(server: Pick<TestServer, "url">) {
  const ports = recordingPorts();
  const engine = openEngine({ connection: server.url, ports });
  const queue = closing(new Queue("mail", { connection: engine }));
  await engine.ready();
  const warnings = () => ports.logger.lines.filter(({ fields }) => fields["code"] === "DATA_LOST");
  /** Resolves once the engine has reconnected after `fault` and has checked its queues. */
  const survive = async (fault: () => Promise<unknown>) => {
    await engine.command(["PING"]);
    let isBack = false;
    engine.onState((state) => (isBack = state === "ready"));
    await fault();
    await until(() => isBack);
    await engine.command(["PING"]);
    await engine.command(["PING"]);
    return warnings().map(({ message }) => message.split(". ")[0]);
  };
  return { engine, queue, survive };
}

const EMPTY = "The server has lost its data, including any jobs, schedulers and limits";
const gone = (what: string) => `The ${what} of the queue "mail" are gone after a reconnect`;

it("warns in a process that has stored nothing", { tags: "slow" }, async () => {
  const server = await ownServer();
  expect(await (await setup(server)).survive(() => server.restart())).toEqual([EMPTY]);
});

it("warns in such a process even if the version key is back before it reconnects", async () => {
  const server = await ownServer();
  const proxy = await startFaultProxy({ path: server.socketPath });
  onTestFinished(() => proxy.close());
  const { survive } = await setup(proxy);
  const restart = async () => {
    const refusal = proxy.inject({ does: "refuse" });
    await server.restart();
    await server.command("SET", "{emq}:version", WIRE_VERSION);
    refusal.lift();
  };
  expect(await survive(restart)).toEqual([
    "The server has restarted empty, so any jobs, schedulers and limits on it are lost",
  ]);
});

it("names what is gone even if another client has set the version key first, and only once", {
  tags: "slow",
}, async () => {
  const server = await ownServer();
  const { engine, queue, survive } = await setup(server);
  const bull = closing(new bullmq.Queue("mail", { connection: {} }, createBackend({ connection: engine })));
  const cut = () => server.command("CLIENT", "KILL", "TYPE", "normal");
  const rate = { max: 1, duration: "1h" } as const;
  const changes: readonly (readonly [string, () => Promise<unknown>])[] = [
    ["schedulers", () => queue.upsertJobScheduler("report", { pattern: "0 6 * * *" })],
    ["limits", () => queue.setLimits({ concurrency: 1 })],
    ["limits", () => queue.setLimits({ rate })],
    ["limits", () => queue.setLimits({ names: { send: rate } })],
    ["limits", () => queue.setLimits({ lanes: { ordered: true } })],
    ["limits", () => queue.setLimits({ maxWaiting: 5 })],
    ["limits", () => queue.lane("a").limit(1)],
    ["limits", () => queue.lane("a").ordered(true)],
    ["limits", () => queue.lane("a").rate(rate)],
    ["limits", () => queue.lane("a").maxWaiting(1)],
    ["schedulers", () => bull.upsertJobScheduler("report", { pattern: "0 6 * * *" })],
    ["limits", () => bull.setGlobalConcurrency(1)],
    ["limits", () => bull.setGlobalRateLimit(1, 1000)],
  ];
  const expected: string[] = [];
  for (const [what, change] of changes) {
    await change();
    expected.push(gone(what));
    const lose = async () => await server.command("DEL", ...((await server.command("KEYS", "emq:*")) as string[]));
    expect(await survive(() => lose().then(cut))).toEqual(expected);
  }
  expect(await survive(cut)).toEqual(expected);
});

it("is silent if the data has survived, or if this process removed it", { tags: "slow" }, async () => {
  const server = await ownServer();
  const { queue, survive } = await setup(server);
  const saveAndRestart = () => server.command("SAVE").then(() => server.restart());
  await queue.upsertJobScheduler("report", { every: "1h" });
  await queue.setLimits({ concurrency: 1 });
  expect(await survive(saveAndRestart)).toEqual([]);
  await queue.removeJobScheduler("report");
  await queue.setLimits({ concurrency: null });
  expect(await survive(saveAndRestart)).toEqual([]);
});

const OLDER = "The server has older data than before the reconnect";

it("warns in a producer whose IDs were reserved after the snapshot", { tags: "slow" }, async () => {
  const server = await ownServer();
  const { queue, survive } = await setup(server);
  await server.command("SAVE");
  await queue.add("welcome", {});
  expect(await survive(() => server.restart())).toEqual([OLDER]);
});

it.each([
  ["completed", "lost"],
  ["dead", "lost"],
  ["completed", "saved"],
  ["completed", "obliterated"],
] as const)("warns in a worker only of a loss: a job was %s, and then %s", { tags: "slow" }, async (end, fate) => {
  const server = await ownServer();
  const { engine, queue, survive } = await setup(server);
  await queue.add("welcome", {}, { attempts: 1 });
  await server.command("SAVE");
  const worker = new Worker("mail", () => end === "dead" && Promise.reject(new Error("no")), { connection: engine });
  await new Promise<void>((resolve) => worker.once(end, () => resolve()));
  await worker.close();
  if (fate === "obliterated") await queue.pause().then(() => queue.obliterate());
  if (fate !== "lost") await server.command("SAVE");
  expect(await survive(() => server.restart())).toEqual(
    fate === "lost" ? [`${OLDER}, unless the queue was obliterated`] : [],
  );
});
