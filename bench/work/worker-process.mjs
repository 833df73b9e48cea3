/** Runs the worker of an ordinary row in its own process. This file is the child's program and the parent's handle. */

import { fork } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { openDriver } from "../driver/driver.mjs";

const FILE = fileURLToPath(import.meta.url);

/** Starts `file` with a task, and resolves once it has sent a first message. `ask` returns its reply to a message. */
export async function startProcess(file, task) {
  const child = fork(file, [JSON.stringify(task)], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
  const exited = once(child, "exit");
  const failed = exited.then(([code, signal]) => Promise.reject(new Error(`a worker exited with ${code ?? signal}`)));
  const reply = async () => (await Promise.race([once(child, "message"), failed]))[0];
  await reply();
  return {
    ask: (message = {}) => {
      child.send(message);
      return reply();
    },
    kill: () => {
      child.kill("SIGKILL");
      return exited;
    },
  };
}

/** In the child: replies to each message, reports that it is ready, and exits with its parent. */
export function serveParent(replyTo) {
  process.on("disconnect", () => process.exit()).on("message", (message) => process.send(replyTo(message)));
  process.send({});
}

/** A handler that waits 10 to 30 ms. */
export function ordinaryWait() {
  return pause(10 + Math.floor(Math.random() * 21), { ok: true });
}

/** Its replies have the number of completed jobs and the CPU time in µs. */
export function startWorkerProcess(task) {
  return startProcess(FILE, task);
}

if (process.argv[1] === FILE) {
  const { driver, url, settings, queue, concurrency, isDefined, handlerMs } = JSON.parse(process.argv[2]);
  const traffic = await (await openDriver(driver, url, settings)).traffic(queue, { isDefined, lanes: [] });
  let completed = 0;
  const handler = handlerMs === undefined ? ordinaryWait : () => pause((0.5 + Math.random()) * handlerMs, { ok: true });
  await traffic.work(handler, concurrency, () => completed++);
  serveParent(() => {
    const { user, system } = process.cpuUsage();
    return { completed, cpuUs: user + system };
  });
}
