/** The process that runs one row with one library. The suite starts it with `startRemote`. */

import { backendsOf, startProcessMeter } from "../meter.mjs";
import { ask, infoOf } from "../wire.ts";
import { openCli } from "./caller/cli.mjs";
import { openPython } from "./caller/python.mjs";
import { ROWS } from "./rows.ts";
import { Scene } from "./scene.mjs";

/** Many rows provoke failures, which EchoMQ would log and BullMQ would not. */
const SILENT = { debug() {}, info() {}, warn() {}, error() {} };

/** A caller's `prepare(scene)` returns the timed function. That returns `results`, and another process's `otherUs`. */
const CALLERS = {
  echomq: (row) => openApi(row.echomq),
  bullmq: (row) => openApi(row.bullmq),
  cli: openCli,
  http: async (row) => (await import("./caller/http.mjs")).openHttp(row),
  python: (row, python) => openPython(row, python, "Queue"),
  asyncPython: (row, python) => openPython(row, python, "AsyncQueue"),
};

function openApi(call) {
  return {
    prepare: (scene) => async () => {
      const results = [];
      for (let at = 0; at < scene.calls; at++) results.push(await call(scene, at));
      return { results };
    },
  };
}

/** Each library keeps one connection for all runs, so that neither pays for connecting or for loading scripts. */
async function openLibrary(isBullmq, url) {
  if (isBullmq) {
    const [library, { Redis }] = await Promise.all([import("bullmq"), import("ioredis")]);
    const connection = new Redis(url.replace("valkey:", "redis:"), { maxRetriesPerRequest: null });
    return { library, options: { connection } };
  }
  const library = await import("../../dist/esm/index.js");
  await new library.Queue("keeps-the-connection", { connection: url }).waitUntilReady();
  return { library, options: { connection: url, logger: SILENT } };
}

export async function open({ name, isBullmq, server, folder, python, postgresUrl }) {
  const { url } = server;
  const row = ROWS.find((one) => one.name === name);
  const settings = { ...(await openLibrary(isBullmq, url)), isBullmq, url, folder, postgresUrl };
  const callers = {};
  return {
    /** Runs the row once on an empty server, and returns its totals. */
    async run({ side, size, calls }) {
      callers[side] ??= await CALLERS[side](row, python);
      await ask(url, "FLUSHALL", "SYNC");
      const scene = new Scene({ ...settings, size, calls });
      await scene.queue.waitUntilReady();
      await row.given?.(scene);
      const { results, ...totals } = await measure(await callers[side].prepare(scene), scene, server);
      await row.check(scene, results);
      await scene.close();
      return totals;
    },
  };
}

async function measure(timed, scene, server) {
  const commandCount = async () => Number((await infoOf(server.url, "stats")).total_commands_processed);
  const commandsBefore = await commandCount();
  const { client } = scene;
  const readServers = await startProcessMeter(async () => [server.pid, ...(client ? await backendsOf(client) : [])]);
  const before = process.cpuUsage();
  const { results, otherUs = 0 } = await timed();
  const { user, system } = process.cpuUsage(before);
  const serverUs = await readServers();
  // The first `INFO` is among the commands.
  return {
    results,
    clientUs: user + system + otherUs,
    serverUs,
    commands: (await commandCount()) - commandsBefore - 1,
  };
}
