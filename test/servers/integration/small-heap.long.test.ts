/** Large inputs in a process with a heap of 256 MB. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { readJson, root } from "../../project/tidy/repository.ts";
import { useServer } from "../../support/server/use-server.ts";

const server = useServer({ tcp: true });
const { bin } = readJson("package.json") as { bin: { echomq: string } };

async function node(...args: string[]): Promise<string> {
  const options = { cwd: root, env: { ECHOMQ_URL: server().url }, maxBuffer: 2 ** 28 };
  return (await promisify(execFile)(process.execPath, ["--max-old-space-size=256", ...args], options)).stdout;
}

function withQueue(name: string, code: string): Promise<string> {
  // On a busy machine, the adds themselves can delay the first reply past its timeout.
  const program = `import { Queue } from "echomq";
    const queue = new Queue("${name}", { retryOnDisconnect: "2m" }); ${code}; await queue.close();`;
  return node("--input-type=module", "--eval", program);
}

it("100,000 single adds at start-up get their IDs in call order", async () => {
  const code = `const jobs = await Promise.all(Array.from({ length: 100_000 }, (_, at) => queue.add("a", { at })));
    console.log(jobs.filter(({ id }, at) => at === 0 || jobs[at - 1].id < id).length)`;
  expect(await withQueue("many", code)).toBe("100000\n");
});

it("a Buffer of 40 MB is rejected", async () => {
  const code = 'await queue.add("a", { file: Buffer.alloc(40e6) }).catch(({ code }) => console.log(code))';
  expect(await withQueue("buffer", code)).toBe("payload_too_large\n");
});

it("a step returns three million numbers", async () => {
  const code = `const { Worker } = await import("echomq");
    const mask = () => Array.from({ length: 3e6 }, (_, at) => at % 2);
    const worker = new Worker("masks", async (_, { step }) => (await step.run("mask", mask)).length);
    console.log(await queue.addAndWait("a", {}));
    await worker.close()`;
  expect(await withQueue("masks", code)).toBe("3000000\n");
});

it("echomq jobs lists 1,000 jobs of 100 KB", async () => {
  await withQueue("large", 'for (let at = 0; at < 1000; at++) await queue.add("a", { text: "x".repeat(100_000) })');
  const list = [bin.echomq, "jobs", "large", "pending", "--limit", "1000"];
  expect((JSON.parse(await node(...list, "--json")) as { jobs: unknown[] }).jobs.length).toBe(1000);
});

// At the limit of 100,000, this takes minutes, so by default a tenth of them get a quarter of the heap.
it("schedulers with their own patterns, in every time zone, are synced, listed and fired", async () => {
  const count = Number(process.env["ECHOMQ_SCHEDULERS"] ?? 10_000);
  const program = `import { Queue, Worker } from "echomq";
    const [queue, zones] = [new Queue("reports"), Intl.supportedValuesOf("timeZone")];
    const patternOf = (at) => [at % 60, Math.floor(at / 60) % 60, Math.floor(at / 3600) % 24, 1 + (at % 7), 2, "*"];
    const list = Array.from({ length: ${count} }, (_, at) => ({
      id: "tenant-" + at,
      repeat: { pattern: patternOf(at).join(" "), tz: zones[at % zones.length], immediately: true },
    }));
    const { added } = await queue.syncJobSchedulers("app", list);
    const [listed, fired] = [[], new Set()];
    for (let page; page === undefined || page.cursor !== undefined; listed.push(...page.schedulers))
      page = await queue.getJobSchedulers({ cursor: page?.cursor, limit: 1000 });
    await new Promise((resolve) => {
      const handler = ({ name }) => void (fired.add(name).size === ${count} && resolve());
      new Worker("reports", handler, { concurrency: 100 });
    });
    console.log(added.length, listed.length);
    process.exit()`;
  const heap = `--max-old-space-size=${count > 10_000 ? 256 : 64}`;
  expect(await node(heap, "--input-type=module", "--eval", program)).toBe(`${count} ${count}\n`);
}, 600_000);
