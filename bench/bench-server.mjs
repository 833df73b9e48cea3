/** Starts servers on free loopback ports, without persistence. A watcher kills each one if the benchmark dies. */

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { findServer } from "../tools/server/find-server.ts";

/** Under Valgrind, starting takes seconds of CPU time. */
const READY_MS_MAX = 120_000;

/** Resets a used server. Without `SYNC` it would free the old keys during the next measurement. */
const RENEWAL = ["FLUSHALL SYNC", "CONFIG SET slowlog-log-slower-than 10000 slowlog-max-len 128", "SLOWLOG RESET"];

/** Starts Valkey with the extra arguments `words`, optionally `under` a command such as Valgrind. */
export async function startBenchServer(words = [], under = []) {
  const { path, version } = findServer();
  const folder = mkdtempSync(join(tmpdir(), "echomq-bench-"));
  const port = await freePort();
  const settings = ["--port", String(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--dir", folder];
  const [program, ...rest] = [...under, path, ...settings, ...words];
  const running = await launch(program, rest, { port, folder });
  const flush = async () => {
    for (const line of RENEWAL) await ask(port, line);
  };
  return { ...running, version, flush, command: (line) => ask(port, line) };
}

/** Starts `echomq serve` with an in-memory store. */
export async function startServe() {
  const folder = mkdtempSync(join(tmpdir(), "echomq-bench-"));
  const port = await freePort();
  const program = fileURLToPath(new URL("../dist/cli/main.js", import.meta.url));
  return await launch(process.execPath, [program, "serve", "--port", String(port)], { port, folder });
}

/** Resolves once the server replies. Stopping it deletes its folder. */
async function launch(program, words, { port, folder }) {
  const child = spawn(program, words, { stdio: "ignore", cwd: folder });
  await once(child, "spawn");
  const watcher = watch(child.pid, folder);
  await untilReady(port, child);
  return {
    url: `valkey://127.0.0.1:${port}`,
    pid: child.pid,
    stop: async () => {
      const ended = once(child, "exit");
      child.kill("SIGTERM");
      await ended;
      watcher.kill("SIGKILL");
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Binds a running process to cores; does nothing where the system has no `taskset`. */
export function pin(pid, cores) {
  try {
    execFileSync("taskset", ["-a", "-c", "-p", cores, String(pid)], { stdio: "ignore" });
  } catch {
    // The scheduler then chooses the core.
  }
}

function watch(pid, folder) {
  const script = 'trap "" INT TERM HUP; read -r _; kill -9 "$1" 2>/dev/null; rm -rf "$2"';
  const watcher = spawn("sh", ["-c", script, "watch", String(pid), folder], {
    cwd: "/",
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  watcher.unref();
  watcher.stdin.unref();
  return watcher;
}

async function untilReady(port, child) {
  const deadline = performance.now() + READY_MS_MAX;
  while (performance.now() < deadline) {
    if (child.exitCode !== null) throw new Error(`the server ended at once with code ${child.exitCode}`);
    if (await ask(port, "PING").catch(() => false)) return;
    await pause(20);
  }
  child.kill("SIGKILL");
  throw new Error(`the server did not answer within ${READY_MS_MAX} ms`);
}

/** Sends one inline command and returns whether it succeeded. */
function ask(port, command) {
  return new Promise((resolve, reject) => {
    const socket = connect(port, "127.0.0.1", () => socket.write(`${command}\r\n`));
    socket.once("data", (data) => {
      socket.destroy();
      resolve(data.toString().startsWith("+"));
    });
    socket.once("error", reject);
  });
}

export async function freePort() {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address();
  probe.close();
  await once(probe, "close");
  return port;
}
