/**
 * An erasure's heap does not grow with its jobs, and plain jobs go in bulk. For the full size, set
 * `ECHOMQ_JOBS=1000000`.
 */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { root } from "../../project/tidy/repository.ts";
import { PASSWORD, rulesWith } from "../../servers/integration/connection/access-lines.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { openServerWorld } from "../../support/worlds/server-world.ts";

/** Enough for a second batch of removals. */
const JOBS = Number(process.env["ECHOMQ_JOBS"] ?? 120_000);

/** What one batch needs, with a margin. A million jobs must fit in twice that. */
const HEAP_MB = JOBS > 120_000 ? 256 : 128;

const ERASER = `
import { acrossQueues, connect } from "echomq";
const [url, tenant] = process.argv.slice(1);
const { engine, release } = connect(url);
let [calls, peak] = [0, 0];
for (const name of ["act", "command"]) {
  const send = engine[name].bind(engine);
  engine[name] = (...args) => {
    if (calls++ % 100 === 0) peak = Math.max(peak, process.memoryUsage().heapUsed);
    return send(...args);
  };
}
const startedAt = performance.now();
const { jobs } = await acrossQueues(JSON.parse(tenant), { connection: engine }).erase();
const seconds = Math.round(performance.now() - startedAt) / 1000;
console.log(JSON.stringify({ jobs, calls, seconds, peakMb: Math.round(peak / 2 ** 20) }));
await release();`;

it.for([{ tag: "t:acme" }, { lane: "acme" }])(
  "an operator erases %j in a small heap, with few calls",
  { timeout: 3_600_000 },
  async (tenant) => {
    const { server, closing } = await openServerWorld(onTestFinished);
    for (const rule of rulesWith(["Stored events"])) await server.command(...rule);
    const queue = closing(new Queue("mail", { connection: server.url, logger: SILENT }));
    const jobOf = (lane: string, at: number) => ({
      name: "send",
      data: { to: `${at}@${lane}.example` },
      opts: { lane, tags: [`t:${lane}`], ...(at % 2 === 0 && { delay: 86_400_000 }) },
    });
    for (let from = 0; from < JOBS; from += 10_000)
      await queue.addBulk(Array.from({ length: 10_000 }, (_, at) => jobOf("acme", from + at)));
    await queue.keepEvents({});
    await queue.add("send", {}, jobOf("globex", 1).opts);

    const url = server.url.replace("//", `//operator:${PASSWORD}@`);
    const args = [`--max-old-space-size=${HEAP_MB}`, "--input-type=module", "-e", ERASER, url, JSON.stringify(tenant)];
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root });
    process.stdout.write(stdout);

    const { jobs, calls } = JSON.parse(stdout) as { jobs: number; calls: number };
    expect([jobs, await queue.count(), await server.command("XLEN", "emq:{mail}:stream:events")]).toEqual([JOBS, 1, 1]);
    expect(calls / JOBS).toBeLessThan(0.25);
  },
);
