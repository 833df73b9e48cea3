/** The Python README's code works with the built wheel, and its application does what the page says on one server. */

import { once } from "node:events";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { expect, it, type TestContext } from "vitest";
import { Queue, sendWatch } from "../../../src/index.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { startServer } from "../../support/server/start-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { run } from "./python-fixture.ts";
import { blocksIn, checkOrder, OWN_CODE, README, startApp, useWheel } from "./readme-app.ts";

const python = useWheel(/mypy==[\d.]+/.exec(readText("clients/python/pyproject.toml"))![0]);

async function setUp(context: TestContext) {
  const server = await startServer({ tcp: true });
  context.onTestFinished(() => server.stop());
  return { url: server.url, app: await startApp(python, server.url, context) };
}

async function eventsIn(reply: Response) {
  const lines = [...(await reply.text()).matchAll(/^data: (.*)/gm)];
  return lines.map(([, data]) => JSON.parse(data!) as Record<string, string>);
}

it("the wheel has py.typed, and the script and spec of each command that its code names", async () => {
  const { stdout } = await run(python, ["-I", "-c", "import echomq; print(echomq.__path__[0], end='')"]);
  expect(stdout).toContain(dirname(dirname(python)));
  const files = readdirSync(stdout, { recursive: true, encoding: "utf8" });
  const code = files.filter((file) => file.endsWith(".py")).map((file) => readFileSync(join(stdout, file), "utf8"));
  const command = new RegExp(`(?<=")(?:${readdirSync(join(root, "lua")).join("|")})/[^"]+`, "g");
  const commands = code.join("").match(command) ?? [];
  expect(commands).toContain("job/owrite");
  const needed = ["py.typed", ...commands.flatMap((name) => [`lua/${name}.lua`, `spec/${name}.json`])];
  expect(needed.filter((file) => !files.includes(file))).toEqual([]);
});

it("the wheel has the project's licence", async () => {
  const code =
    "from importlib.metadata import distribution as d; print(d('echomq').read_text('licenses/LICENSE'), end='')";
  expect((await run(python, ["-I", "-c", code])).stdout).toBe(readText("LICENSE"));
});

it("every Python block passes mypy --strict", async () => {
  const blocks = blocksIn(README, "python").map((code, at) => [`block_${at + 1}.py`, code] as const);
  expect(blocks).toHaveLength(README.split("```py").length - 1);
  const cwd = tempFolder({ ...OWN_CODE, ...Object.fromEntries(blocks) });
  const checked = run(python, ["-m", "mypy", "--strict", "--cache-dir", "/dev/null", "."], { cwd });
  const { stdout } = await checked.catch((error: { stdout: string }) => error);
  expect(stdout).toMatch(/^Success/);
});

it("takes an order, and shows its note only to its user, also later", async (context) => {
  const { url, app } = await setUp(context);
  await checkOrder(app, url);

  const eventsOf = async (options = {}) => await eventsIn(await app.request("GET", "/orders/1/note", options));
  const chunks = (await eventsOf()).filter(({ type }) => type === "output");
  expect(chunks.map(({ data }) => data).join("")).toBe(app.note());
  const resumed = await eventsOf({ headers: { "last-event-id": chunks.at(-2)!["cursor"] } });
  expect(resumed.flatMap(({ data }) => data ?? [])).toEqual([chunks.at(-1)!["data"]]);

  expect(await eventsOf({ user: "8" })).toMatchObject([{ type: "gone" }]);
  expect((await app.call("GET", "/orders/1", { user: "8" })).body).toEqual({ state: "absent", note: null });
  expect((await app.call("POST", "/orders/1/approve", { user: "8" })).status).toBe(404);
  expect((await app.call("GET", "/orders/1/note", { user: "" })).status).toBe(401);
  expect((await fetch(`${app.apiOrigin}/queues/models/jobs/note-order-7-1/events`)).status).toBe(401);

  await using orders = new Queue("orders", { connection: url });
  const types: string[] = [];
  for await (const { type } of orders.watch("order-7-1")) types.push(type);
  expect({ last: types.at(-1), hasOutput: types.includes("output") }).toEqual({ last: "completed", hasOutput: false });

  await using models = new Queue("models", { connection: url });
  const web = createServer((_, response) => void sendWatch(models, "note-order-7-1", response));
  context.onTestFinished(() => void web.close());
  await once(web.listen(0, "127.0.0.1"), "listening");
  const sent = await eventsIn(await fetch(`http://127.0.0.1:${(web.address() as AddressInfo).port}`));
  expect(sent.filter(({ type }) => type === "output")).toEqual(chunks);

  // This leaves as little of the child as ten minutes would.
  await models.obliterate({ force: true });
  const late = app.openPage(1);
  await until(() => late.program.hasExited);
  expect(late.shown()).toEqual([app.note()]);
  expect(app.service.log).not.toMatch(/Traceback|WARNING|ERROR/);
});

it("keeps an early approval, and gives the order a version, ten attempts and blocking", async (context) => {
  const { url, app } = await setUp(context);
  await using orders = new Queue("orders", { connection: url });
  await app.call("PUT", "/orders/1", { body: { item: "tea" } });
  expect(await app.call("POST", "/orders/1/approve")).toEqual({ status: 200, body: "sent" });
  writeFileSync(join(app.folder, "declining"), "");
  app.endNote();
  app.startWorkers();

  await until(async () => {
    const job = await orders.getJob("order-7-1");
    if (job?.state === "scheduled" && !job.blocked) await orders.promote(job.id);
    return job?.state === "dead" || Boolean(job?.blocked);
  });
  expect(await orders.getJob("order-7-1")).toMatchObject({ attempts: 10, blocked: { reason: "failing" } });
  const replay = app.start("node_modules/.bin/echomq check-replay orders shop.mjs --definitions shop.mjs --json");
  await until(() => replay.hasExited);
  expect(JSON.parse(replay.output)).toMatchObject({ versions: [{ name: "order", version: 1, count: 1 }] });

  rmSync(join(app.folder, "declining"));
  await orders.promote("order-7-1");
  await orders.result("order-7-1");
  expect((await app.call("GET", "/orders/1")).body).toEqual({ state: "completed", note: app.note() });
  expect(app.charges()).toEqual(["tea"]);
});
