/** A producer's check for missing limits, under the documented ACL rules and in a process of its own. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { defineQueue, Queue, Worker } from "../../../src/index.ts";
import { PASSWORD, rulesWith } from "../../servers/integration/connection/access-lines.ts";
import { useServer } from "../../support/server/use-server.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { until } from "../../support/until.ts";

const server = useServer({ tcp: true });
const limits = { concurrency: 2, names: { send: { max: 5, duration: "1s" } } } as const;
const mail = defineQueue("mail", { jobs: { send: {} }, limits });

beforeEach(async () => {
  await server().command("FLUSHALL");
  await server().command("ACL", "LOG", "RESET");
});

/** Adds a job as the user `producer`, to a queue whose worker lacks the definition. Returns the producer's warnings. */
async function produce(sections: string[]): Promise<string[]> {
  const { url } = server();
  for (const rule of rulesWith(sections)) await server().command(...rule);
  const worker = new Worker("mail", () => {}, { connection: url, logger: SILENT });
  const warnings: string[] = [];
  const logger = { ...SILENT, warn: (text: string) => void warnings.push(text) };
  const queue = new Queue(mail, { connection: { url, username: "producer", password: PASSWORD }, logger });
  onTestFinished(async () => void (await Promise.all([queue.close(), worker.close()])));
  await queue.add("send", {});
  return warnings;
}

const denials = async () => (await server().command("ACL", "LOG")) as string[][];

it("causes no denial under the basic rules if the limits are stored", async () => {
  await using operator = new Queue(mail, { connection: server().url, logger: SILENT });
  await operator.setLimits(limits);
  const warnings = await produce([]);
  const lastCommand = async () => String(await server().command("CLIENT", "LIST"));
  await until(async () => /cmd=hget user=producer/.test(await lastCommand()));
  expect({ warnings, denials: await denials() }).toEqual({ warnings: [], denials: [] });
});

it("logs nothing under the basic rules if they are missing", async () => {
  const warnings = await produce([]);
  await until(async () => (await denials()).length > 0);
  expect({ warnings, denials: await denials() }).toEqual({
    warnings: [],
    denials: [expect.arrayContaining([expect.stringContaining("cmd=hgetall")])],
  });
});

it("warns a producer that may wait for results", async () => {
  const warnings = await produce(["Waiting for results"]);
  await until(() => warnings.length > 0);
  expect(warnings).toEqual([expect.stringContaining("run without limits")]);
});

it("does not keep a process alive that never closes its queue", async () => {
  const program = `
    import { defineQueue, Queue } from "echomq";
    const mail = defineQueue("mail", { jobs: { send: {} }, limits: { concurrency: 2 } });
    await new Queue(mail, { connection: "memory:" }).add("send", {});
    setTimeout(() => console.log("ended"), 1500);
  `;
  const args = ["--input-type=module", "--eval", program];
  expect((await promisify(execFile)(process.execPath, args, { timeout: 20_000 })).stdout).toBe("ended\n");
});
