/** The erasure recipe on jobs in every state, followed by a search of the whole keyspace. */

import { once } from "node:events";
import { expect, it } from "vitest";
import { acrossQueues, defineQueue, Queue, typed, UnrecoverableError, Worker } from "../../../src/index.ts";
import { closing, ownServer } from "../../servers/integration/connection/everyday-use.ts";
import { recordingPorts } from "../../servers/integration/valkey/setup-engine.ts";
import type { TestServer } from "../../support/server/start-server.ts";
import { until } from "../../support/until.ts";

const order = typed<{ user: number; email: string; fate: string }>();
const shop = defineQueue("shop", {
  jobs: { mail: { data: order } },
  workflows: {
    order: {
      data: order,
      messages: { status: typed<string>(), note: typed<string>() },
      replies: { status: typed<string>() },
    },
  },
  tags: ({ user }) => [`user:${user}`],
});
const ADA = { user: 7, email: "ada@example.com" };

async function setup() {
  const server = await ownServer();
  const options = { connection: server.url, logger: recordingPorts().logger };
  const done: string[] = [];
  const handlers = shop.handlers({
    async mail({ data }, context) {
      if (data.fate === "streams") await context.output(data.email);
      done.push(`mail ${data.fate}`);
      return data.email;
    },
    async order(job, { step, output }) {
      const { email, fate } = job.data;
      const undo = () => (fate === "owes" ? Promise.reject(new UnrecoverableError("no")) : done.push(`refund ${fate}`));
      await step.run("charge", () => Promise.all([job.log(email), output(email)]).then(() => email), { undo });
      if (fate === "dies" || fate === "owes") throw new UnrecoverableError(email);
      if (fate === "runs") await step.run("pack", ({ signal }) => once(signal, "abort").then(() => email));
      if (fate === "calls") await step.call("mail", shop.job("mail", job.data, { delay: "1d" }));
      if (fate === "replies") await step.reply("answer", await step.wait("status"), email);
      if (fate === "completes") return email;
      const farewell = shop.job("mail", job.data, { delay: 200 });
      try {
        return await step.sleep("rest", "1d");
      } finally {
        if (fate === "shields") await step.shield((shielded) => shielded.call("farewell", farewell));
      }
    },
  });
  closing(new Worker(shop, handlers, { ...options, concurrency: 5 }));
  const erase = () => acrossQueues({ tag: "user:7" }, { connection: server.url, queues: [shop] }).erase();
  return { server, queue: closing(new Queue(shop, options)), done, erase };
}

/** The kinds of key whose name or content has this text, with the minutes until they expire. */
async function keysWith(server: TestServer, text: string): Promise<Record<string, number>> {
  await server.command("CONFIG", "SET", "rdbcompression", "no");
  const found: Record<string, number> = {};
  for (const key of (await server.command("KEYS", "*")) as string[]) {
    if (!`${key}${String(await server.command("DUMP", key))}`.includes(text)) continue;
    const ms = Number(await server.command("PTTL", key));
    found[key.replace("emq:{shop}:", "")] = ms < 0 ? Number.POSITIVE_INFINITY : Math.ceil(ms / 60_000);
  }
  return found;
}

it("runs every clean-up, and leaves only what the page lists", async () => {
  const { server, queue, done, erase } = await setup();
  const undone = ["calls", "dies", "replies", "runs", "shields", "sleeps"];
  for (const fate of [...undone, "completes"])
    await queue.add("order", { ...ADA, fate }, { jobId: fate, keepResult: "1h" });
  await queue.addBulk(
    Array.from({ length: 110 }, () => ({ name: "mail", data: { ...ADA, fate: "waits" }, opts: { delay: "1d" } })),
  );
  const mail = await queue.add("mail", { ...ADA, fate: "streams" }, { keepResult: "5m" });
  const other = await queue.add("order", { user: 71, email: "bob@example.com", fate: "sleeps" });
  await queue.ask("replies", "status", ADA.email, {
    key: "once",
    add: { name: "order", data: { ...ADA, fate: "replies" } },
  });
  await queue.send("sleeps", "note", ADA.email);
  await until(() => queue.getOverview().then(({ counts }) => counts.pending === 0 && counts.active === 1));

  await erase();

  expect(done.sort()).toEqual(["mail shields", "mail streams", ...undone.map((fate) => `refund ${fate}`)]);
  expect(await queue.getState(other.id)).toBe("scheduled");
  expect(await keysWith(server, ADA.email)).toEqual({
    [`job:${mail.id}:output`]: 10,
    [`job:${mail.id}:watch`]: 10,
    [`job:${mail.id}:result`]: 5,
  });
  expect(await keysWith(server, "user:7\0")).toEqual({});
});

it("stops at a refund that is still owed", async () => {
  const { queue, erase } = await setup();
  const { id } = await queue.add("order", { ...ADA, fate: "owes" });
  await until(async () => (await queue.getState(id)) === "dead");
  await expect(erase()).rejects.toThrow(id);
  expect(await queue.getState(id)).toBe("dead");
});
