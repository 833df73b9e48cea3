/** Runs the commands of the page on backups against running workflows, and checks its table. */

import { execFile } from "node:child_process";
import { delimiter, dirname } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { QueueKeys } from "../../../src/features/command/queue-keys.ts";
import { defineQueue, Queue, typed, Worker } from "../../../src/index.ts";
import { jobKey, scheduleKey, stepsKey } from "../../../src/transition/store/keys.ts";
import { findServer } from "../../../tools/server/find-server.ts";
import { closing, ownServer } from "../../servers/integration/connection/everyday-use.ts";
import { recordingPorts } from "../../servers/integration/valkey/setup-engine.ts";
import type { TestServer } from "../../support/server/start-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { run } from "../../unit/cli/run.ts";
import { readText } from "../tidy/repository.ts";

const blocks = readText("docs/operate/export.md").match(/(?<=```sh\n)[^`]+/g) ?? [];
const [BACK_UP = "", PLACE_FILE = "", RECONCILE = "", MOVE = ""] = blocks;

const orders = defineQueue("orders", {
  jobs: { label: { data: typed<{ key: string }>() } },
  workflows: { order: { data: typed<number>(), messages: { approve: typed<undefined>() } } },
});
const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;

/** Runs a block's lines in a folder, and returns what `echomq` has printed. */
async function follow(block: string, cwd: string, env: Record<string, string>): Promise<string> {
  const PATH = `${dirname(findServer().client ?? "")}${delimiter}${process.env["PATH"]}`;
  let printed = "";
  for (const line of block.trim().split("\n")) {
    const [program, ...args] = line
      .trim()
      .split(" ")
      .map((word) => env[word.slice(2, -1)] ?? word.replace(/.*\.ndjson/, `${cwd}/$&`));
    if (program === "echomq") {
      const { code, out, err } = await run(args, { env });
      expect(code, `${line}\n${out}${err}`).toBe(0);
      printed += out;
    } else await promisify(execFile)("sh", ["-c", line], { cwd, env: { ...env, PATH } });
  }
  return printed;
}

/** Makes every wait for an approval older. The server's clock cannot be moved, so this moves the stored times back. */
async function ageWaits(server: TestServer, ms: number): Promise<void> {
  const { base } = new QueueKeys(orders.name);
  for (const id of (await server.command("ZRANGE", scheduleKey(base), "0", "-1")) as string[]) {
    const journal = stepsKey(jobKey(base, id));
    const header = String(await server.command("HGET", journal, "s:approve"));
    const aged = header.replaceAll(/(?<="(?:startedAt|dueAt)":)\d+/g, (time) => String(Number(time) - ms));
    await server.command("HSET", journal, "s:approve", aged);
    await server.command("ZINCRBY", scheduleKey(base), String(-ms), id);
  }
}

async function openShop() {
  const server = await ownServer({ tcp: true });
  const options = { connection: server.url, logger: recordingPorts().logger };
  const queue = closing(new Queue(orders, options)).on("error", () => {});
  const effects: Record<string, string> = {};
  const labels: { id: string; key: string }[] = [];
  const handlers = orders.handlers({
    label: ({ id, data }) => labels.push({ id, key: data.key }),
    async order({ jobId = "", data: timeout }, { step }) {
      await step.run("charge", () => (effects[jobId] = "charged"), { undo: () => (effects[jobId] = "refunded") });
      if (!(await step.wait("approve", { timeout }))) return await step.rollback("expired");
      const key = await step.run("label-key", (context) => context.key);
      await step.call("label", orders.job("label", { key }));
      await step.run("ship", () => (effects[jobId] = "shipped"));
    },
  });
  /** Runs a worker until this many orders wait, and nothing else is left. */
  const workUntil = async (waiting: number) => {
    const worker = closing(new Worker(orders, handlers, options));
    await until(() =>
      queue
        .getJobCounts("pending", "active", "scheduled")
        .then(({ pending, active, scheduled }) => pending + active === 0 && scheduled === waiting),
    );
    await worker.close();
  };
  return { server, url: server.url.replace("valkey:", "redis:"), queue, effects, labels, workUntil };
}

it("a restore repeats, loses and times out what the page says, and its steps prevent the damage", async () => {
  const [old, restored, folder] = [await openShop(), await openShop(), tempFolder()];
  const timeouts = {
    "order-123": HOUR_MS,
    late: HOUR_MS,
    "order-124": DAY_MS,
    cancelled: DAY_MS,
    repeated: DAY_MS,
  };
  for (const [jobId, timeout] of Object.entries(timeouts)) await old.queue.add("order", timeout, { jobId });
  await old.workUntil(5);
  await follow(BACK_UP, folder, { ECHOMQ_URL: old.url });
  for (const jobId of ["order-123", "late", "repeated"]) await old.queue.send(jobId, "approve");
  for (const jobId of ["order-124", "cancelled"]) await old.queue.cancel(jobId);
  await old.queue.add("order", DAY_MS, { jobId: "lost" });
  await old.workUntil(1);
  expect(old.effects).toMatchObject({ "order-123": "shipped", late: "shipped", cancelled: "refunded" });

  await restored.server.kill();
  await follow(PLACE_FILE, folder, { VALKEY_DIR: dirname(restored.server.socketPath) });
  await restored.server.start();
  await ageWaits(restored.server, 2 * HOUR_MS);
  await follow(RECONCILE, folder, { ECHOMQ_URL: restored.url });
  for (const jobId of ["late", "repeated"]) await restored.queue.send(jobId, "approve");
  await restored.workUntil(1);

  expect(restored.effects).toEqual({ late: "refunded", "order-124": "refunded", repeated: "shipped" });
  expect([await restored.queue.getState("cancelled"), await restored.queue.getState("lost")]).toEqual([
    "scheduled",
    "absent",
  ]);
  const { id, key } = restored.labels[0]!;
  expect(old.labels.filter((label) => label.key === key)).toEqual([{ key, id: expect.not.stringContaining(id) }]);
  // The server refuses to shut down while it writes its first append-only file.
  await restored.server.kill();
});

it("a move repeats and loses nothing", async () => {
  const [old, moved] = [await openShop(), await openShop()];
  for (const jobId of ["approved", "waiting"]) await old.queue.add("order", DAY_MS, { jobId });
  await old.workUntil(2);
  await old.queue.send("approved", "approve");
  await old.queue.add("label", { key: "overdue" }, { delay: 1 });
  const printed = await follow(MOVE, tempFolder(), { ECHOMQ_URL: old.url, NEW_URL: moved.url });
  expect(printed).toMatch(/the export is \w+ old; 1 wait is overdue/);
  await moved.workUntil(1);
  expect(moved.effects).toEqual({ approved: "shipped" });
});
