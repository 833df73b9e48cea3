/** Sandboxed workers for tests. They use the compiled package, because a sandbox runs a compiled script. */

import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import type * as Package from "../../../../src/index.ts";
import { tempFolder } from "../../../support/temp-folder.ts";

export const root = fileURLToPath(new URL("../../../..", import.meta.url));
export const MODES = ["process", "thread"] as const;
export const echomq = process.getBuiltinModule("node:module").createRequire(import.meta.url)(
  "echomq",
) as typeof Package;

/** Writes a file, for the length of the test, to an ignored folder in which `echomq` resolves. */
export function writeModule(source: string, name = "handler.mjs"): string {
  const folder = tempFolder({ [name]: source }, join(root, "coverage"));
  return join(folder, name);
}

/** Starts a worker on a new queue. `run` returns a job's result and `fail` its error. */
export function sandboxed(file: string, options: Package.WorkerOptions) {
  const name = basename(dirname(file));
  const logs: string[] = [];
  const log = (line: string) => void logs.push(line);
  const shared = {
    connection: options.connection ?? "memory:",
    logger: { debug() {}, info() {}, warn: log, error: log },
  };
  const queue = new echomq.Queue(name, shared);
  const worker = new echomq.Worker(name, file, { ...shared, attempts: 1, ...options });
  onTestFinished(async () => {
    await worker.close({ timeout: 0 });
    await queue.close();
  });
  const run = (job: string, data: unknown = {}) => queue.addAndWait(job, data);
  const failure = () => new Promise((resolve) => worker.once("failed", (_job, error) => resolve(error)));
  const fail = async (job: string, jobOptions: Package.JobOptions = {}) =>
    (await Promise.all([failure(), queue.add(job, {}, jobOptions)]))[0];
  return { queue, worker, logs, run, fail, failure };
}
