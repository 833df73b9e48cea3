/** A store must be named, and one that evicts keys gets no new jobs (docs/operate/sizing.md). */

import { Queue } from "../../../../src/index.ts";
import type { TestServer } from "../../../support/server/start-server.ts";
import { KEPT } from "../../../support/worlds/client-world.ts";
import type { Scenario } from "../scenario.ts";
import { afterFirstClaim } from "./full-server.ts";
import { serve, whyNot } from "./topologies.ts";

const ADD = ["add", "echo", 1, {}];
const REFUSED = { error: "evicting_server" };

const setPolicy = (server: TestServer, policy: string, maxmemory = "64mb") =>
  server.command("CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", maxmemory);

const outcomesOf = (replies: readonly unknown[]) => replies.map((reply) => (typeof reply === "string" ? "ok" : reply));

export const STORES: readonly Scenario[] = [
  {
    title: "without a URL, a producer can be created, each of its calls fails, and a worker stops",
    expected: { replies: [{ error: "invalid_connection" }, { error: "invalid_connection" }], runs: 0 },
    whyNot: process.env["ECHOMQ_TEST_CLIENT"] ? "a client may take an empty URL for a default server" : undefined,
    async run(world) {
      await world.work({}, "").exited;
      return { replies: await world.call([ADD, ["state", "order-1"]], ""), runs: world.runs() };
    },
  },
  {
    title: "a server that evicts keys gets no job, unless the URL has allowEviction",
    expected: { strict: [REFUSED, REFUSED, "ok"], allowing: ["ok"], stored: 1 },
    async run(world) {
      await setPolicy(world.server, "volatile-lru");
      const strict = await world.call([ADD, ["addAndWait", "echo", 1, {}], ["state", "order-1"]]);
      const allowing = await world.call([ADD], `${world.server.url}?allowEviction=true`);
      return { strict: outcomesOf(strict), allowing: outcomesOf(allowing), stored: await world.queue.count() };
    },
  },
  {
    title: "an eviction policy is accepted on a server without maxmemory, and on one that forbids INFO",
    expected: ["ok", "ok"],
    isSlow: true,
    async run(world) {
      await setPolicy(world.server, "allkeys-lru", "0");
      const unlimited = await world.call([ADD]);
      await setPolicy(world.server, "allkeys-lru");
      await world.server.command("ACL", "SETUSER", "default", "-info");
      return outcomesOf([...unlimited, ...(await world.call([ADD]))]);
    },
  },
  {
    title: "a job whose add is refused for eviction uses no attempt, and completes once the policy is corrected",
    expected: { whileEvicting: "delayed", state: "completed", mails: 1 },
    isSlow: true,
    async run(world) {
      const { id } = await world.queue.add("add", { wrap: "error" }, { ...KEPT, attempts: 1 });
      await setPolicy(world.server, "allkeys-lru");
      world.work();
      const whileEvicting = await afterFirstClaim(world, id);
      await setPolicy(world.server, "noeviction");
      const { state } = await world.outcome(id);
      return { whileEvicting, state, mails: await world.closing(new Queue("mail", world.options)).count() };
    },
  },
  {
    title: "the eviction policy of a primary counts through Sentinel and in a cluster",
    expected: [REFUSED, "ok", REFUSED, "ok"],
    isSlow: true,
    whyNot,
    async run(world) {
      const configFile = `sentinel monitor main 127.0.0.1 ${world.server.port} 2\n`;
      const sentinel = await serve(world, { configFile, args: ["--sentinel"] });
      const node = await serve(world, { hasBus: true, config: { "cluster-enabled": "yes" } });
      await node.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
      for (const primary of [world.server, node]) await setPolicy(primary, "allkeys-lru");
      const replies: unknown[] = [];
      for (const url of [
        `valkey-sentinel://127.0.0.1:${sentinel.port}/main`,
        `valkey-cluster://127.0.0.1:${node.port}`,
      ])
        replies.push(...(await world.call([ADD], url)), ...(await world.call([ADD], `${url}?allowEviction=true`)));
      return outcomesOf(replies);
    },
  },
];
