/** Jobs that wait for a sandbox when their worker stops taking work. */

import { existsSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { until } from "../../../support/until.ts";
import { sandboxed, writeModule } from "./sandboxed.ts";

/** Only the first sandbox loads and starts a job. Everything else waits for the file `go`. */
const HANDLER = `import { existsSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
const go = async () => { while (!existsSync(import.meta.filename + ".go")) await sleep(10); };
try { writeFileSync(import.meta.filename + ".first", "", { flag: "wx" }); } catch { await go(); }
export default async () => { writeFileSync(import.meta.filename + ".started", ""); await go(); };`;

it.each(["close", "pause"] as const)("%s() requeues them", async (method) => {
  const file = writeModule(HANDLER);
  const { queue, worker } = sandboxed(file, { sandbox: "thread", concurrency: 3 });
  await queue.addBulk([1, 2, 3].map((data) => ({ name: "render", data })));
  await until(async () => existsSync(`${file}.started`) && (await queue.getJobCounts("active")).active === 3);
  const stopping = worker[method]();
  writeFileSync(`${file}.go`, "");
  await stopping;
  await worker.close();
  expect(await queue.getJobCounts("pending", "active", "completed")).toEqual({ pending: 2, active: 0, completed: 1 });
});
