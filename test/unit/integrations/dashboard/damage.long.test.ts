/** Damages each key and each field of a queue in turn, and opens every view. */

import { describe, expect, it } from "vitest";
import { keyPages } from "../../../../src/features/command/key-pages.ts";
import { SINGLE_TYPES } from "../../../../src/features/command/queue-names.ts";
import { keyKind } from "../../../../src/features/doctor/key-kind.ts";
import { EventStream, FlowProducer, type Handler } from "../../../../src/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { pageOf } from "./page-of.ts";

const BASE = "emq:{q}:";

const refuse = () => Promise.reject(new Error("HTTP 400"));

const HANDLERS: Record<string, Handler> = {
  async done(job, { output }) {
    await job.log("sent");
    await job.updateProgress(50);
    await output("chunk");
    return 1;
  },
  dead: refuse,
  nap: (_, { step }) => step.run("first", () => 1).then(() => Promise.all([step.sleep("nap", "1d"), step.wait("go")])),
  stuck: (_, { step }) => step.run("ship", refuse, { undo: refuse }),
};

/** The queue `q` has something of every kind, and `sound` stays undamaged. */
async function setup() {
  const world = openWorld();
  const { connection } = world;
  const [queue, sound] = [world.queue("q"), world.queue("sound")];
  const workflows = { stuck: { ifExhausted: "block" } } as const;
  const worker = world.worker("q", HANDLERS, { attempts: 1, removeOnComplete: false, workflows });
  const marks = { lane: "acme", tags: ["acme"] };
  for (const name of Object.keys(HANDLERS)) await queue.add(name, { n: 1 }, { ...marks, jobId: name });
  await queue.add("dead", {}, { attempts: 2, backoff: { type: "fixed", delay: "1h" } });
  await world.drain();
  await worker.pause();
  await queue.setLimits({ concurrency: 5, rate: { max: 100, duration: "1m" } });
  await queue.lane("acme").limit(2);
  await queue.lane("acme").weight(2);
  await using flows = new FlowProducer({ connection });
  await flows.add({
    name: "parent",
    queueName: "q",
    data: {},
    children: [{ name: "child", queueName: "q", data: {} }],
  });
  await using stream = new EventStream("q", "ledger", { connection });
  await stream.append({ n: "1" });
  for (const each of [queue, sound]) {
    await each.add("waits", {}, marks);
    for (const id of ["daily", "other"]) await each.upsertJobScheduler(id, { pattern: "0 9 * * *" });
  }
  await queue.runJobScheduler("daily");
  const send = (...parts: string[]) => connection.command(parts);
  const keys = (await Array.fromAsync(keyPages(connection, BASE)))
    .flat()
    .map((key) => key.slice(BASE.length))
    .sort();
  const ids = keys.flatMap((key) => /^job:(\w+)$/.exec(key)?.[1] ?? []);

  /** Opens every view in a new dashboard, and lists those that fail. */
  async function brokenViews(suffix: string): Promise<string[]> {
    const page = pageOf(world, undefined);
    const broken: string[] = [];
    async function open(name: string, input: object, { shows = "", mayRefuse = false } = {}) {
      const response = await page.read(name, input);
      const text = await response.text();
      if (response.ok ? !text.includes(shows) : !(mayRefuse && /"code":"(?:queue_unsound|invalid_step)"/.test(text)))
        broken.push(`${name}${"queue" in input ? "" : " of all"}: ${text.slice(0, 90)}`);
    }
    for (const name of ["overview", "allJobs", "schedulers"]) await open(name, {}, { shows: '"sound"' });
    for (const name of ["failures", "flows", "workers", "streams", "sizes", "histories"]) await open(name, {});
    await open("tenant", { lane: "acme" }, { shows: '"sound"' });
    await open("tenantJobs", { tag: "acme", list: "open" }, { shows: '"sound"' });
    await open("findJob", { id: "nap" });
    await open("doctor", { queue: "q" });
    // The scripts behind a queue's views cannot do without the keys that its jobs share.
    const mayRefuse = !/^(?:job|cron|de|stream):/.test(suffix);
    // The script that describes lanes also reads the first job of each.
    await open("lanes", { queue: "q" }, { mayRefuse: mayRefuse || /^job:\w+$/.test(suffix) });
    const views = "queue jobs failures limiters schedulers workers sizes stepCounts waitCounts jobSuggestions";
    for (const name of views.split(" ")) await open(name, { queue: "q" }, { mayRefuse });
    await open("stats", { queue: "q", last: "1h" }, { mayRefuse });
    for (const id of ids) {
      await open("job", { queue: "q", id });
      await open("content", { queue: "q", id, field: "payload" });
      for (const name of ["run", "output", "flow"])
        await open(name, { queue: "q", id }, { mayRefuse: mayRefuse || suffix.includes(id) });
    }
    return [...new Set(broken)];
  }
  return { send, keys, brokenViews };
}

describe("the dashboard of a damaged queue", { timeout: 300_000 }, () => {
  it("opens every view, whichever key has the wrong type", async () => {
    const broken: string[] = [];
    for (const suffix of new Set([...(await setup()).keys, ...SINGLE_TYPES])) {
      // Every world generates the same IDs.
      const { send, brokenViews } = await setup();
      const key = BASE + suffix;
      await send("DEL", key);
      await (keyKind(suffix)!.valkey === "string" ? send("SADD", key, "oops") : send("SET", key, "oops"));
      broken.push(...(await brokenViews(suffix)).map((view) => `${suffix} breaks ${view}`));
    }
    expect(broken).toEqual([]);
  });

  it("opens every view, whichever field or entry is garbled", async () => {
    const { send, keys, brokenViews } = await setup();
    const broken: string[] = [];
    for (const suffix of keys) {
      const key = BASE + suffix;
      const tryOut = async (what: string) =>
        broken.push(...(await brokenViews(suffix)).map((view) => `${suffix} ${what} breaks ${view}`));
      const type = await send("TYPE", key);
      if (type === "hash") {
        for (const field of (await send("HKEYS", key)) as string[]) {
          const value = (await send("HGET", key, field)) as string;
          await send("HSET", key, field, "{oops");
          await tryOut(field);
          await send("HSET", key, field, value);
        }
      } else if (type === "list" || type === "zset") {
        await (type === "list" ? send("LPUSH", key, "{oops") : send("ZADD", key, "1", "{oops"));
        await tryOut("entry");
        await (type === "list" ? send("LPOP", key) : send("ZREM", key, "{oops"));
      }
    }
    expect(broken).toEqual([]);
  });
});
