/** `echomq status` on a folder that no application has open. */

import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openServer } from "../../../../src/cli/connection/open-server.ts";
import { type Handler, Queue, Worker } from "../../../../src/index.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { nodeFileLayer } from "../../../../src/runtime/folder/system/node-file-layer.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { run } from "../run.ts";

const hang: Handler = () => new Promise(() => {});

/** Adds jobs half an hour ago, and returns the folder as a kill leaves it after a worker has run for the last `ms`. */
async function killedAfter(ms: number, handler: Handler): Promise<string> {
  const [folder, copy] = [tempFolder(), tempFolder()];
  const ports = createTestPorts({ now: Date.now() - 1_800_000 });
  const store = { layer: { ...nodeFileLayer(), takeKernelLock: undefined }, folder, fsync: "no" } as const;
  const connection = await EmbeddedEngine.open({ ports, store });
  await new Queue("mail", { connection }).addBulk(["first", "second", "third"].map((name) => ({ name, data: {} })));
  ports.clock.shift(1_800_000 - ms);
  const worker = new Worker("mail", handler, { connection, logger: ports.logger });
  await ports.clock.advance(ms);
  cpSync(folder, copy, { recursive: true });
  for (const name of readdirSync(copy)) if (name.startsWith("lock-")) rmSync(join(copy, name));
  await Promise.all([worker.close({ timeout: 0 }), ports.clock.advance(10_000)]);
  await connection.close();
  return copy;
}

it.each([
  { worker: "has only just started", ms: 500, handler: hang, code: 1, out: /no_worker .*keeps restarting/ },
  {
    worker: "has finished a job",
    ms: 500,
    handler: (job) => job.name === "first" || hang(),
    code: 0,
    out: /^No problems/,
  },
  { worker: "has run for a while", ms: 660_000, handler: hang, code: 0, out: /^No problems/ },
])("exits with $code if the last worker $worker", { tags: "slow" }, async ({ ms, handler, code, out }) => {
  const folder = await killedAfter(ms, handler);
  expect(await run(["status", "--url", `file:${folder}`])).toMatchObject({ code, out: expect.stringMatching(out) });
});

it("reports a crash loop while only a dashboard has the folder open", { tags: "slow" }, async () => {
  const url = `file:${await killedAfter(500, hang)}`;
  const { logger } = createTestPorts();
  const dashboard = openServer({
    url,
    command: "dashboard",
    role: "live",
    isReadonly: false,
    wireVersion: undefined,
    logger,
  });
  onTestFinished(() => dashboard.close());
  await dashboard.ready();
  const out = expect.stringMatching(/no_worker .*keeps restarting/);
  expect(await run(["status", "--url", url])).toMatchObject({ code: 1, out });
});
