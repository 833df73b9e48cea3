/** Asks beside the workers, the `echomq serve`, the tools and the ACL rules of 0.5.0. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import type { Handler } from "../../../src/index.ts";
import { expectNoDamage } from "./doctor.ts";
import { BUILD_MS_MAX, type Build, currentBuild, releasedBuild } from "./release.ts";
import { closing, startServe, startValkey } from "./resources.ts";

const current = currentBuild();
const { Queue, Worker } = current.api;
const add = { name: "flow", data: {}, opts: { keepResult: "1m" } } as const;
let old: Build;

beforeAll(async () => {
  old = await releasedBuild("0.5.0");
}, BUILD_MS_MAX);

const doubling: Handler = async (_, { step }) => {
  await step.version(1);
  const message = await step.wait<{ go: number }>("go");
  await step.reply("reply", message, message.data * 2);
  return "done";
};

it("its worker takes an ask as a message, and a new worker that continues the job replies", async () => {
  const options = { connection: (await startValkey()).url };
  const queue = closing(new Queue("mail", options));
  let onTaken = () => {};
  const taken = new Promise<void>((resolve) => {
    onTaken = resolve;
  });
  const flow: Handler = async ({ jobId }, { step }) => {
    await step.version(1);
    const message = await step.wait("go");
    if (jobId === "short") return;
    onTaken();
    await step.wait("deployed");
    await step.reply("reply", message, "new");
  };
  const oldWorker = closing(new old.api.Worker("mail", flow, options));
  const short = queue.ask("short", "go", 1, { add }).catch((error: unknown) => error);
  const long = queue.ask("long", "go", 1, { add });
  expect([await short, await taken]).toMatchObject([{ code: "no_reply" }, undefined]);
  await oldWorker.close();
  closing(new Worker("mail", flow, options));
  await queue.send("long", "deployed");
  expect(await long).toBe("new");
});

it("its serve refuses an ask without storing it, and a reply to a send does nothing there", async () => {
  const options = { connection: (await startServe(old)).url };
  const queue = closing(new Queue("mail", options));
  await expect(queue.ask("ada", "go", 1, { add })).rejects.toMatchObject({ code: "unsupported" });
  expect(await queue.getState("ada")).toBe("absent");
  const job = await queue.add("flow", {}, add.opts);
  await expect(queue.ask(job.id, "go", 1)).rejects.toMatchObject({ code: "unsupported" });
  closing(new Worker("mail", doubling, options));
  await queue.send(job.id, "go", 1);
  expect(await job.result()).toBe("done");
});

it("the new serve carries an ask, and the old doctor accepts its receipt", async () => {
  const options = { connection: (await startServe(current)).url };
  const worker = closing(new Worker("mail", doubling, options));
  expect(await closing(new Queue("mail", options)).ask("ada", "go", 21, { add })).toBe(42);
  await worker.close();
  await expectNoDamage(closing(new old.api.Queue("mail", options)), options);
});

it("its ACL rules let a sender and an operator ask, and a worker reply", async () => {
  const server = await startValkey({ tcp: true });
  const read = (path: string) => readFileSync(join(old.folder, path), "utf8");
  const sender = read("acl/producer.txt").replaceAll("SETUSER producer", "SETUSER sender");
  const page = read("docs/operate/access.md").match(/^ACL SETUSER sender .*/gm) ?? [];
  for (const line of [sender, ...page, read("acl/worker.txt"), read("acl/operator.txt")]
    .join("\n")
    .match(/^ACL .*/gm) ?? [])
    await server.command(...[...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word));
  const as = (user: string) => ({ connection: server.url.replace("//", `//${user}:PASSWORD@`) });
  const [asSender, asOperator] = [closing(new Queue("mail", as("sender"))), closing(new Queue("mail", as("operator")))];
  await expect(asSender.ask("ada", "go", 1, { add, key: "k", timeout: 0 })).rejects.toMatchObject({
    code: "result_timeout",
  });
  await asSender.add("flow", {}, { jobId: "bob" });
  // These waits outlast their receipts, which they must extend.
  const options = { key: "k", keyTtl: "10s", timeout: "2m" } as const;
  const asks = [asSender.ask("ada", "go", 1, options), asOperator.ask("bob", "go", 2, options)];
  await expect
    .poll(async () => Number(await server.command("PTTL", "emq:{mail}:de:%ak:bob%00k")), { timeout: 20_000 })
    .toBeGreaterThan(60_000);
  closing(new Worker("mail", doubling, as("worker")));
  expect(await Promise.all(asks)).toEqual([2, 4]);
});
