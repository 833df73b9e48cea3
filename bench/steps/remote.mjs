/**
 * Runs a module of this folder in its own process, so that no system pays for another's heap or async hooks.
 *
 * The module exports `open(options)`, which returns an object of methods. The process ends with its parent.
 */

import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";

const FILE = fileURLToPath(import.meta.url);
const CALL_MS_MAX = 120_000;

/**
 * Takes one call at a time. The process gets only `env`, so no inherited variable can turn on a peer's telemetry.
 * `execPath` chooses another Node.js.
 */
export async function startRemote(path, options, { env = {}, execPath } = {}) {
  const child = fork(FILE, [path], { env, execPath, stdio: ["ignore", 2, 2, "ipc"] });
  const exited = once(child, "exit");
  const stop = async () => {
    child.kill("SIGKILL");
    await exited;
  };
  const call = (method, argument) =>
    new Promise((resolve, reject) => {
      const timer = setTimeout(() => void stop(), CALL_MS_MAX).unref();
      const onExit = () => reject(new Error(`${path} failed or timed out in ${method}`));
      child.once("exit", onExit).once("message", ({ result }) => {
        clearTimeout(timer);
        child.off("exit", onExit);
        resolve(result);
      });
      child.send({ method, argument }, (error) => error && reject(error));
    });
  await call("open", options);
  return { call, stop };
}

if (process.argv[1] === FILE) {
  let methods;
  const reply = async ({ method, argument }) => {
    if (method === "open") methods = await (await import(`./${process.argv[2]}`)).open(argument);
    process.send({ result: method === "open" ? undefined : await methods[method](argument) });
  };
  // A rejection ends the process, which fails the parent's call.
  process.on("message", (request) => void reply(request)).on("disconnect", () => process.exit());
}
