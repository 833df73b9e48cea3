/** `PTAKE` scenarios: costs, and the order of new, offered and started callers. */

import type { Bytes } from "#src/protocol/bytes";
import { holds, same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

interface Request {
  readonly queue?: string;
  readonly lane?: string;
  readonly rank?: "new" | "offered" | "started";
  readonly cost?: number;
  readonly concurrency?: number;
  readonly leaseMs?: number;
  readonly waitMs?: number;
  readonly rates?: readonly Bytes[];
}

/** A rate limit of `max` units an hour. */
export function hourly(max: number, algorithm = "window"): Bytes[] {
  return [String(max), "3600000", algorithm, "0"];
}

/** Asks for the permit `name`. An offered job uses up an offer. */
export async function takePermit(t: Trial, name: string, request: Request): Promise<[outcome: string, ms: number]> {
  const { queue = "", lane = "", rank = "new", cost = 1, concurrency = 0, waitMs = 0, rates = [] } = request;
  const numbers = [Number(rank === "offered"), cost, concurrency, request.leaseMs ?? LEASE_MS, waitMs].map(String);
  return (await t.act("PTAKE", [name, queue, lane, rank, ...numbers, "bounded", ...rates])) as [string, number];
}

export async function outcomeOf(t: Trial, name: string, request: Request): Promise<string> {
  return (await takePermit(t, name, request))[0];
}

export const ptakeScenarios: readonly ScenarioDraft[] = [
  {
    name: "ptake_large_quota",
    contract: "Every algorithm counts 10^12 units over 366 days, and says how long a refused call must wait.",
    async run(t) {
      for (const algorithm of ["window", "sliding", "bucket"]) {
        const rates = ["1000000000000", "31622400000", algorithm, "0"];
        same(await outcomeOf(t, "first", { cost: 6e11, rates }), "granted", `the first call of a ${algorithm}`);
        same(await takePermit(t, "second", { cost: 5e11, rates }), ["later", 900_000], "a call beyond the quota");
        same(await outcomeOf(t, "third", { cost: 4e11, rates }), "granted", "the rest of the quota");
        await t.command("DEL", t.key("permits:usage"));
      }
    },
  },
  {
    name: "ptake_cost",
    contract: "A call needs its whole cost in every rate limit, and a refused one is charged nothing.",
    async run(t) {
      for (const algorithm of ["window", "sliding", "bucket"]) {
        const outcomes: string[] = [];
        for (const cost of [6, 5, 4, 1]) outcomes.push(await outcomeOf(t, "a", { cost, rates: hourly(10, algorithm) }));
        same(outcomes, ["granted", "later", "granted", "later"], `four calls under a ${algorithm}`);
        await t.command("DEL", t.key("permits:usage"));
      }
    },
  },
  {
    name: "ptake_order",
    contract: "A released permit goes to a caller that waits in place, then to an offered job, and last to a new one.",
    async run(t) {
      const [queue, concurrency] = ["q", 1];
      const started = { queue, concurrency, rank: "started", waitMs: LEASE_MS } as const;
      same(await outcomeOf(t, "a", { queue, concurrency }), "granted", "the first caller");
      same(await outcomeOf(t, "b", started), "wait", "a started job");
      await t.act("POFFER", [queue, "5", "1", "0", "1", String(LEASE_MS)]);
      await t.act("PERMIT", ["a", "0", "5"]);
      same(await outcomeOf(t, "c", { queue, concurrency, rank: "offered" }), "later", "an offered job behind it");
      same(await outcomeOf(t, "b", started), "granted", "the started job");
      await t.act("PERMIT", ["b", "0", "5"]);
      same(await outcomeOf(t, "d", { queue, concurrency }), "later", "a new job while others wait");
      same(await outcomeOf(t, "c", { queue, concurrency, rank: "offered" }), "granted", "the offered job");
      for (const type of ["permits", "permits:lanes", "permits:usage"]) {
        holds(Number(await t.command("PTTL", t.key(type))) > 0, `${type} has no expiry`);
      }
    },
  },
  {
    name: "ptake_expires",
    contract: "A permit that is not renewed expires, and so does every key of a limiter.",
    async run(t) {
      same(await outcomeOf(t, "a", { concurrency: 1, leaseMs: 20 }), "granted", "the first caller");
      await t.advance(30);
      const request = { concurrency: 1, waitMs: 30_000, rates: hourly(9, "sliding") };
      same([await outcomeOf(t, "b", request), await outcomeOf(t, "c", request)], ["granted", "wait"], "later callers");
      for (const type of ["permits", "permits:waiting", "permits:usage"]) {
        holds(Number(await t.command("PTTL", t.key(type))) > 0, `${type} has no expiry`);
      }
    },
  },
];
