/** `deduplication: { id, ttl }`, which is how a producer says "only once". */

import type { Scenario } from "../scenario.ts";

/** IDs that are stored as they are, and ones that must be escaped. */
const IDS = ["order:7", "größe 50%", "%id:7", "order {7} 50%", "x".repeat(256)];

export const DEDUPLICATION: readonly Scenario[] = [
  {
    title: "a deduplication ID is shared with Node.js, and a repeat returns the first job's ID",
    expected: IDS.map(() => ({ isSame: true, outcome: "deduplicated" })),
    async run(world) {
      const adds = IDS.map((id) => ["add", "run", {}, { deduplication: { id, ttl: "3600000ms" } }] as const);
      const ids = await world.call([...adds, ...adds].map((add) => [...add]));
      const repeats = await world.queue.addBulk(adds.map(([, name, data, opts]) => ({ name, data, opts })));
      return repeats.map(({ id, outcome }, at) => ({ isSame: id === ids[at] && id === ids[at + IDS.length], outcome }));
    },
  },
  {
    title: "a deduplication ID outlasts its job only with a ttl",
    expected: { isDropped: [true, false], ttlMinutes: 60 },
    async run(world) {
      const options = [{ id: "once", ttl: "3600000ms" }, { id: "plain" }].map((deduplication) => ({ deduplication }));
      const deliver = () =>
        world.call(options.map((opts) => ["add", "run", {}, { ...opts, jobId: opts.deduplication.id }]));
      const first = await deliver();
      world.work();
      for (const id of first) await world.outcome(id as string);
      const isDropped = (await deliver()).map((id, at) => id === first[at]);
      const ttlMs = Number(await world.server.command("PTTL", world.key("de:once")));
      return { isDropped, ttlMinutes: Math.ceil(ttlMs / 600_000) * 10 };
    },
  },
  {
    title: "addAndWait with the deduplication ID of a waiting job gets its result",
    expected: ["first"],
    async run(world) {
      const opts = { deduplication: { id: "report" } };
      const { id } = await world.queue.add("echo", "first", opts);
      const replies = world.call([["addAndWait", "echo", "second", opts]]);
      await world.until(async () => (await world.server.command("HEXISTS", world.key(`job:${id}`), "wait")) === 1);
      world.work();
      return await replies;
    },
  },
  {
    title: "add refuses a deduplication ID that is missing, too long or no text, and an unknown member",
    expected: [...Array.from({ length: 6 }, () => ({ error: "invalid_deduplication" })), { error: "unknown_option" }],
    run(world) {
      const invalid = [undefined, "", "x".repeat(257), "{".repeat(85), "\ud800", 7].map((id) => ({ id }));
      return world.call(
        [...invalid, { id: "a", key: "a" }].map((deduplication) => ["add", "run", {}, { deduplication }]),
      );
    },
  },
];
