/** Scenarios for the settings that lanes inherit, back-off, slot fairness and batches by lane. */

import { listOf } from "#src/features/command/command-reply";
import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { TenantScene } from "../tenant-scene.ts";

const HOUR = { max: 1, duration: 3_600_000 };

const times = (count: number, lane: string): string[] => Array<string>(count).fill(lane);

export const gdefaultsScenarios: readonly ScenarioDraft[] = [
  {
    name: "default_concurrency",
    contract: "The default limit applies to every lane from the next claim, and is stored only for a full lane.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.add("a", "a", "a");
      await scene.set({ lanes: { concurrency: 2 } });
      await scene.add("b");
      const jobs = await scene.turn(9);
      same(jobs.map(({ lane }) => lane).sort(), ["a", "a", "b"], "the claimed lanes");
      same(await t.command("HGETALL", t.key("glimit")), ["a", "2"], "the stored limits");
      const last = await scene.turn(9, ...scene.done(...jobs));
      await scene.turn(9, ...scene.done(...last));
      same([last.length, await scene.laneKeys()], [1, []], "the last claim, and the keys of idle lanes");
    },
  },
  {
    name: "default_without_copy",
    contract: "With `tenancy` 2, a full lane without a stored limit is counted, and returns when it may run a job.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.set({ lanes: { concurrency: 1 } });
      await scene.add(...times(3, "a"), ...times(3, "b"), ...times(3, "c"));
      const [a, b] = await scene.turn(9);
      await t.command("HSET", t.key("meta"), "tenancy", "2");
      await t.command("DEL", t.key("glimit"), t.key("ginherited"));
      same(await t.engine.act("COUNTS", [t.base, t.key("pending")], ["lanes"]), [0, 6], "the waiting jobs");
      await scene.set({ maxWaiting: 100 });
      same(await t.command("ZSCORE", t.key("gindex:depths"), "{total}"), "6", "the index's total");
      same(await scene.lanesOf(9, ...scene.done(a)), ["a"], "the claim after a completion");
      same(await scene.lanesOf(9, "b", "1", b?.id ?? "", "1"), ["b"], "the claim after a requeue");
      await scene.set({ lanes: { concurrency: 2 } });
      same((await scene.lanesOf(9)).sort(), ["a", "b", "c"], "the claim under a higher default");
    },
  },
  {
    name: "default_emptied",
    contract: "A full lane without waiting jobs stores no limit, and its next job still waits for the slot.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.set({ lanes: { ordered: true } });
      await scene.add("a");
      const [first] = await scene.turn(9);
      same(await scene.laneKeys(), ["gactive"], "the keys of the emptied lane");
      await scene.add("a");
      const [second, ...others] = await scene.turn(9, ...scene.done(first));
      same([second?.lane, others], ["a", []], "the claim that follows the first job");
      await scene.add("a");
      same(await scene.lanesOf(9), [], "the claim beside the second job");
      same(await scene.laneKeys(), ["g:a:pending", "gactive", "ginherited", "glimit"], "the keys of the waiting lane");
      const last = await scene.turn(9, ...scene.done(second));
      await scene.turn(9, ...scene.done(...last));
      same([last.length, await scene.laneKeys()], [1, []], "the last claim, and the keys of the idle lane");
    },
  },
  ...(["jobs", "slots"] as const).map(
    (fairness): ScenarioDraft => ({
      name: `rejoining_lanes_${fairness}`,
      contract: `With fairness by ${fairness}, lanes that keep leaving and rejoining the ring do not starve other jobs.`,
      async run(t) {
        const scene = new TenantScene(t);
        await scene.set({ lanes: { ordered: true }, fairness });
        const serve = async (count: number): Promise<string[]> => {
          const jobs = await scene.turn(1);
          while (jobs.length < count) jobs.push(...(await scene.turn(1, ...scene.done(jobs.at(-1)))));
          await scene.turn(0, ...scene.done(jobs.at(-1)));
          return jobs.map(({ lane }) => lane);
        };
        await t.jobs.admit(
          t.queue,
          t.ids(4).map((id) => ({ id, payload: "p" })),
        );
        await scene.add(...times(4, "a"));
        same(await serve(4), ["a", "", "a", ""], "the turns beside one lane");
        await scene.add(...times(3, "b"));
        same((await serve(6)).sort(), ["", "", "a", "a", "b", "b"], "two rounds beside two lanes");
        await serve(1);
        same(await t.exists(t.key("cursor")), false, "the cursor of an idle queue");
      },
    }),
  ),
  ...(["jobs", "slots"] as const).map(
    (fairness): ScenarioDraft => ({
      name: `refilled_lanes_${fairness}`,
      contract: `With fairness by ${fairness}, lanes that every claim empties do not starve jobs without a lane.`,
      async run(t) {
        const scene = new TenantScene(t);
        await scene.set({ fairness });
        const serve = async (...lanes: string[]): Promise<string> => {
          await scene.add(...lanes);
          const jobs = await scene.turn(lanes.length);
          for (const job of jobs) await scene.turn(0, ...scene.done(job));
          return jobs.map(({ lane }) => lane || "-").join("");
        };
        await t.jobs.admit(
          t.queue,
          t.ids(2).map((id) => ({ id, payload: "p" })),
        );
        same([await serve("a"), await serve("a")], ["a", "-"], "the turns beside one lane");
        same((await scene.turn(1)).map(({ lane }) => lane).join(), "a", "the lane's next turn");
        same([...(await serve("b", "c"))].sort(), ["-", "b"], "the turn after the ring was emptied");
        await scene.turn(1);
        same(await t.exists(t.key("cursor")), false, "the cursor when no job waits");
      },
    }),
  ),
  {
    name: "default_overridden",
    contract: "A lane's own limit overrides the default, `exempt` lifts it, and internal lanes do not inherit it.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.set({ lanes: { concurrency: 1 } });
      await t.lanes.limit(t.queue, "own", 2);
      await t.lanes.limit(t.queue, "free", false);
      await t.lanes.limit(t.queue, "back", false);
      await t.lanes.limit(t.queue, "back", null);
      const lanes = ["own", "free", "back", "@name", "repeat:x"];
      await scene.add(...lanes.flatMap((lane) => times(3, lane)));
      await scene.turn(99);
      const counts = (await t.lanes.counts(t.queue, lanes)).map(({ active, limit }) => `${active}/${limit ?? "-"}`);
      same(counts, ["2/2", "3/-", "1/1", "3/-", "3/-"], "active jobs and limits");
    },
  },
  {
    name: "default_rate",
    contract: "Each lane has its own usage of the default rate, in a key that expires.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.set({ lanes: { rate: HOUR } });
      await t.lanes.rate(t.queue, "free", false);
      await scene.add("a", "a", "b", "free", "free");
      same((await scene.lanesOf(9)).sort(), ["a", "b", "free", "free"], "the claimed lanes");
      await scene.add("b");
      same([await scene.lanesOf(9), (await t.members("rest")).sort()], [[], ["a", "b"]], "claims and cooldowns");
      const lifeMs = Number(await t.command("PTTL", t.key("g:b:usage")));
      same(lifeMs > 0 && lifeMs <= 2 * HOUR.duration, true, "whether the usage expires within two durations");
    },
  },
  {
    name: "default_order",
    contract: "A lane that is ordered by default waits for a retry of its first job, unless it is exempt.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.set({ lanes: { ordered: true } });
      await t.lanes.order(t.queue, "free", false);
      await scene.add("a", "a", "free", "free");
      const jobs = await scene.turn(9);
      same(jobs.map(({ lane }) => lane).sort(), ["a", "free", "free"], "the first claim");
      const first = jobs.find(({ lane }) => lane === "a");
      same(await scene.lanesOf(9, "f", "1", first?.id ?? "", "1", "3600000", "5", "no"), [], "claims after a failure");
      const [, status] = listOf(await t.act("LANESTATUS", ["a"]));
      same(listOf(status ?? null).slice(0, 9), [1, 1, 1, 1, 0, 1, 0, "order", 0], "the lane's status");
      await t.jobs.removeJob(t.queue, first?.id ?? "");
      same(await scene.lanesOf(9), ["a"], "claims after the job is removed");
      await t.lanes.order(t.queue, "free", null);
      same(await t.members("gexempt"), [], "the exemptions");
    },
  },
  {
    name: "lane_backoff",
    contract:
      "The run `g` requeues a job and holds back only its lane, whatever pauses and resumes that lane meanwhile.",
    async run(t) {
      const scene = new TenantScene(t);
      const { ids } = await scene.add("a", "a", "b", "b");
      await scene.turn(1);
      same(await scene.lanesOf(1, "g", "1", ids[0] ?? "", "1", "3600000"), ["b"], "the claim with the back-off");
      await t.lanes.pause(t.queue, "a");
      await t.lanes.resume(t.queue, "a");
      same(await scene.lanesOf(9), ["b"], "claims after a pause and a resume");
      await t.lanes.rate(t.queue, "a", null);
      const [again] = await scene.turn(1);
      same([again?.id, again?.deferred], [ids[0], 1], "the next claim after the back-off is ended");
      await scene.turn(0, "g", "1", ids[0] ?? "", "2", "20");
      await t.advance(30);
      same([await scene.lanesOf(9), await t.members("gbackoff")], [["a", "a"], []], "claims after a short back-off");
    },
  },
  {
    name: "lane_backoff_without_lane",
    contract: "The run `g` delays a job that has no lane.",
    async run(t) {
      const { id } = await t.active();
      await new TenantScene(t).turn(0, "g", "1", id, "1", "3600000");
      same([await t.field(id, "state"), await t.members("rest")], ["scheduled", []], "the state and the cooldowns");
    },
  },
  {
    name: "fairness_slots",
    contract: "With slot fairness, a free slot goes to the lane with the fewest active jobs per weight.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.set({ fairness: "slots" });
      await t.lanes.weight(t.queue, "fast", 3);
      await scene.add(...times(9, "slow"), ...times(9, "fast"));
      await t.enqueuedMany(9);
      const jobs = await scene.turn(5);
      same(jobs.map(({ lane }) => lane).sort(), ["", "fast", "fast", "fast", "slow"], "the first claim");
      let fast = jobs.find(({ lane }) => lane === "fast");
      for (let round = 0; round < 3; round++) {
        [fast] = await scene.turn(1, ...scene.done(fast));
        same(fast?.lane, "fast", "the lane that gets the slot which it freed");
      }
      same((await scene.turn(99)).length, 19, "the claims for slots that would otherwise stay idle");
    },
  },
  {
    name: "lane_batches",
    contract: "The run `o` gives each lane a turn of that size.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.add(...["a", "b", "c", "d"].flatMap((lane) => times(3, lane)));
      same(await scene.lanesOf(4, "o", "1", "4"), ["a", "a", "a", "b"], "the claimed lanes");
      same(await scene.lanesOf(2, "o", "1", "4"), ["b", "b"], "the next claim");
    },
  },
];
