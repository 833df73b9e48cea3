/** Scenarios of the run `L` of `TURN`, which moves a claimed job to the lane that it came without. */

import { type TurnJob, turnReply } from "#src/features/command/turn-call";
import type { Bytes } from "#src/protocol/bytes";
import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

const HOUR_MS = 3_600_000;

export const turnMoveScenarios: readonly ScenarioDraft[] = [
  {
    name: "turn_move",
    contract: "A move requeues a job in a lane without using an attempt, and a repeated one changes nothing.",
    async run(t) {
      const id = await t.enqueued();
      await claim(t, 1);
      same(await move(t, [id, "2", "a"]), [0, "EMQSTALE giveback token mismatch"], "a wrong token");
      same(await move(t, [id, "1", "a"]), [], "the verdicts");
      same(await move(t, [id, "1", "b"]), [0, "EMQSTATE job is not active"], "a repeated move");
      same([await t.members("pending"), await t.members("active")], [[], []], "pending and active");
      same([await t.members("g:a:pending"), await t.list("ring")], [[id], ["a"]], "the lane and the ring");
      const [job] = await claim(t, 1);
      same([job?.lane, job?.token, job?.deferred], ["a", 2, 1], "the next claim's lane, token and interruptions");
    },
  },
  {
    name: "turn_move_from_lane",
    contract: "A move takes a job out of the lane of a job name, and leaves it in any other.",
    async run(t) {
      const [named, own] = [t.id(), t.id()];
      await t.jobs.admit(t.queue, [
        { id: named, payload: "p", lane: "@mail" },
        { id: own, payload: "p", lane: "b" },
      ]);
      await claim(t, 2);
      await move(t, [named, "1", "a"], [own, "1", "a"]);
      const lanes = await Promise.all(["@mail", "a", "b"].map((lane) => t.members(`g:${lane}:pending`)));
      same(lanes, [[], [named], [own]], "the jobs of the lanes @mail, a and b");
      same([await t.list("ring"), await t.exists(t.key("gactive"))], [["a", "b"], false], "the ring and busy lanes");
    },
  },
  {
    name: "turn_move_refund",
    contract: "A move gives the job's cost back to the queue's rate limit, under each algorithm.",
    async run(t) {
      await t.lanes.pause(t.queue, "a");
      for (const way of ["window", "sliding", "bucket"] as const) {
        await t.jobs.setLimits(t.queue, { rate: { max: 3, duration: HOUR_MS, algorithm: way } });
        const id = t.id();
        await t.jobs.admit(t.queue, [{ id, payload: "p", cost: 2 }]);
        await t.enqueuedMany(4);
        same((await claim(t, 9)).length, 2, `claims under a ${way} rate`);
        await move(t, [id, "1", "a"]);
        same((await claim(t, 9)).length, 2, `claims after the move under a ${way} rate`);
        await t.act("DRAIN", ["100", "0"]);
        await t.jobs.setLimits(t.queue, { rate: null });
      }
    },
  },
  {
    name: "turn_move_refund_bounds",
    contract: "A move neither refunds a claim to a later window, nor ends a back-off.",
    async run(t) {
      await t.lanes.pause(t.queue, "a");
      const [early = "", late = "", limited = ""] = await t.enqueuedMany(5);
      await claim(t, 1);
      await t.advance(5);
      await t.jobs.setLimits(t.queue, { rate: { max: 2, duration: HOUR_MS, algorithm: "window" } });
      await claim(t, 2);
      await move(t, [early, "1", "a"]);
      same((await claim(t, 9)).length, 0, "claims after the move of a job from before the window");
      await t.act("TURN", ["w", String(LEASE_MS), "0", "l", "1", limited, "1", String(HOUR_MS)]);
      await move(t, [late, "1", "a"]);
      same((await claim(t, 9)).length, 0, "claims during the back-off");
    },
  },
];

/** Claims as a worker does, which records when each job started. */
async function claim(t: Trial, want: number): Promise<readonly TurnJob[]> {
  return turnReply(await t.act("TURN", ["w", String(LEASE_MS), String(want), "p", "1", "0", "0"])).jobs;
}

/** Sends rows of ID, token and lane, and returns the positions and verdicts of the rejected ones. */
async function move(t: Trial, ...rows: (readonly Bytes[])[]): Promise<(number | string)[]> {
  const reply = await t.act("TURN", ["w", String(LEASE_MS), "0", "L", String(rows.length), ...rows.flat()]);
  return [...turnReply(reply).exceptions].flat();
}
