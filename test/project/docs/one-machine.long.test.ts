/** Follows the page on running on one machine: its program, and each of its commands in a shell. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { ownServer } from "../../servers/integration/connection/everyday-use.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { readText } from "../tidy/repository.ts";

const PAGE = readText("docs/operate/one-machine.md");
const [START, ORDER, DASHBOARD, SERVE, CONNECT, ALERT, BACK_UP, RESTORE, MOVE, ...UNTESTED] =
  PAGE.match(/(?<=```sh\n)[^`]+(?=\n```)/g) ?? [];

/** A directory with the page's program, in which this package is installed. */
function openMachine(variables: Record<string, string>) {
  const cwd = tempFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(fileURLToPath(new URL("../../..", import.meta.url)), join(cwd, "node_modules/echomq"));
  writeFileSync(join(cwd, "shop.mjs"), /```js\n(.*?)\n```/s.exec(PAGE)?.[1] ?? "");
  const env = { PATH: process.env["PATH"], ECHOMQ_URL: "file:./jobs", ...variables };

  function shell(block = "") {
    const script = block.replaceAll("npx --no echomq", "node node_modules/echomq/dist/cli/main.js");
    const child = spawn("sh", ["-ec", script], { cwd, env, detached: true });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
    const ended = once(child, "close").then(([code]) => ({ code, output }));
    const isRunning = () => child.exitCode === null && child.signalCode === null;
    const stop = async () => {
      if (isRunning()) process.kill(-child.pid!, "SIGTERM");
      return (await ended).output;
    };
    onTestFinished(async () => void (await stop()));
    const printed = async (pattern: RegExp) => {
      await until(() => pattern.test(output) || !isRunning() || output);
      expect(output).toMatch(pattern);
      return pattern.exec(output)![0];
    };
    return { ended, stop, printed };
  }

  async function run(block = "") {
    const { code, output } = await shell(block).ended;
    expect(code, output).toBe(0);
    return output;
  }
  return { cwd, env, shell, run };
}

async function openMonitor() {
  const monitor = { url: "", reports: 0 };
  const server = createServer((_, response) => response.end(String(++monitor.reports))).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  monitor.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return monitor;
}

/** Keeps placing orders until `action` ends. */
async function underLoad(connection: string, action: () => Promise<unknown>): Promise<void> {
  await using queue = new Queue("orders", { connection });
  let isOver = false;
  const load = until(() => queue.add("order", {}).then(() => isOver));
  await Promise.all([load, action().finally(() => (isOver = true))]);
}

it("takes a shop from one process to Valkey, and charges its waiting order once", { timeout: 300_000 }, async () => {
  expect(UNTESTED).toEqual([]);
  const [valkey, monitor] = [await ownServer({ tcp: true }), await openMonitor()];
  const { cwd, env, shell, run } = openMachine({ VALKEY_URL: valkey.url, HEARTBEAT_URL: monitor.url });
  const [place, approve] = ORDER!.replaceAll("order-1", "order-2").split("\n");

  const alone = shell(START);
  await alone.printed(/is open/);
  await run(ORDER);
  await alone.printed(/charged order-1\nshipped order-1/);
  const dashboard = shell(`${DASHBOARD} --port 0`);
  expect((await fetch(await dashboard.printed(/http:\/\/127[\d.:]+/))).status).toBe(200);
  await run(ALERT);
  expect(await run("npx --no echomq doctor orders --json")).toContain(String(Math.floor((512 - 20) * 2 ** 20 * 0.7)));
  await run(place);
  await alone.printed(/charged order-2/);
  await Promise.all([dashboard.stop(), alone.stop()]);

  const server = shell(SERVE);
  await server.printed(/serving/);
  env.ECHOMQ_URL = `unix:${cwd}/jobs.sock`;
  const connected = shell(CONNECT);
  await connected.printed(/is open/);
  await underLoad(env.ECHOMQ_URL, () => run(BACK_UP));
  await run(place!.replace("order-2", "after-backup"));
  await run(ALERT);
  expect(await connected.stop()).not.toContain("order-2");
  await server.stop();
  expect(await shell(ALERT).ended).toMatchObject({ code: 1 });
  expect(monitor.reports).toBe(2);

  expect(await run(RESTORE)).toContain("order-2");
  const moved = shell(MOVE);
  await moved.printed(/is open/);
  env.ECHOMQ_URL = valkey.url;
  await run(approve);
  await moved.printed(/shipped order-2/);
  expect(await moved.stop()).not.toContain("charged order-2");
  await using queue = new Queue("orders", { connection: valkey.url });
  expect(await queue.getState("after-backup")).toBe("absent");
});
