/** When a lane waits for a turn, and in which order lanes get theirs. */

import { describe, expect, it } from "vitest";
import { type ClaimScene, claimScene, jobsOf, LEASE_MS } from "../claim-scene.ts";

type Action = (q: ClaimScene) => Promise<unknown>;

const OPENINGS: Record<string, Action> = {
  "a completion": (q) => q.end("a2"),
  "a requeue": (q) => q.end("a2", "requeue"),
  "a higher limit": (q) => q.lane("a").limit(5),
  "an exemption": (q) => q.lane("a").limit(false),
  "a higher default": (q) => q.queue.setLimits({ lanes: { concurrency: 5 } }),
};

describe.each(Object.entries(OPENINGS))("%s", (_, open) => {
  it("gives a full lane one turn and wakes a worker", async () => {
    const q = await claimScene({ lanes: { concurrency: 2 } }, "a1 a2 a3");
    await q.claim();
    expect([await q.ring(), await q.wakes(() => open(q)), await q.ring()]).toEqual(["", true, "a"]);
  });

  it("does not start a full lane that is paused", async () => {
    const q = await claimScene({ lanes: { concurrency: 2 } }, "a1 a2 a3");
    await q.claim();
    await q.lane("a").pause();
    await open(q);
    expect([await q.claim(), await q.wakes(() => q.lane("a").resume()), await q.ring()]).toEqual(["", true, "a"]);
  });

  it("does not start a full lane that backs off", async () => {
    const q = await claimScene({}, "a1 a2 a3");
    await q.claim();
    await q.end("a1", "backOffLane", 500);
    await q.lane("a").limit(2);
    await open(q);
    expect(await q.claim()).toBe("");
    q.clock.shift(500);
    await q.lane("a").limit(null);
    expect(await q.claim(1)).toBe("a1");
  });
});

it("a back-off outlasts a resume, a shorter back-off, and a drain followed by new jobs", async () => {
  const q = await claimScene({}, "a1 a2 a3 b1");
  await q.claim(3);
  await q.end("a1", "backOffLane", 900);
  await q.end("a2", "backOffLane", 200);
  q.clock.shift(899);
  await q.lane("a").pause();
  await q.lane("a").resume();
  expect([await q.claim(), (await q.lane("a").status()).heldBy]).toEqual(["", "backoff"]);
  await q.end("b1", "requeue");
  for (const refill of [() => q.lane("a").reassign(q.id("b1")), () => q.add("a4"), () => q.add("a5 a6")]) {
    await q.lane("a").drain();
    await refill();
    expect(await q.claim()).toBe("");
  }
  q.clock.shift(1);
  expect(await q.claim()).toBe("a5 a6");
});

it.each(["runs out", "is lifted"])("a paused lane stays paused when its rate's cooldown %s", async (how) => {
  const q = await claimScene({}, "a1 a2");
  await q.lane("a").rate({ max: 1, duration: 1000 });
  await q.claim();
  await q.lane("a").pause();
  if (how === "runs out") q.clock.shift(1000);
  else await q.lane("a").rate(null);
  expect(await q.claim()).toBe("");
});

it.each(["complete", "requeue"] as const)(
  "a lane above its limit gets one turn once %ss take it below",
  async (ending) => {
    const q = await claimScene({}, jobsOf("a", 8));
    await q.claim(6);
    await q.lane("a").limit(4);
    await q.end("a1 a2", ending);
    expect(await q.ring()).toBe("");
    await q.end("a3 a4", ending);
    await q.end("a5", ending);
    expect([await q.ring(), (await q.lane("a").status()).active]).toEqual(["a", 1]);
  },
);

it("jobs that complete together each free a slot of their own lane", async () => {
  const q = await claimScene({ lanes: { concurrency: 3 } }, `${jobsOf("a", 6)} ${jobsOf("b", 6)}`);
  await q.claim();
  await q.end("a1 b1 a2");
  expect(await q.claim()).toBe("a4 a5 b4");
});

it("a moved job keeps its priority, and gives up its lead in an ordered lane", async () => {
  const q = await claimScene({ lanes: { ordered: true } });
  await q.add("a1", { priority: 5 });
  await q.end(await q.claim(), "requeue");
  await q.add("b1", { priority: 3 });
  await q.lane("b").reassign(q.id("a1"));
  expect([await q.ring(), await q.claim()]).toEqual(["b", "b1"]);
});

it("a drained lane frees the names of its jobs, and fences their old claims", async () => {
  const q = await claimScene();
  await q.add("a1", { dedup: "x", alias: "y" });
  await q.end(await q.claim(), "requeue");
  await q.lane("a").drain();
  expect([await q.ring(), await q.queue.getDeduplicationJobId("x")]).toEqual(["", undefined]);
  await q.add("a1");
  expect((await q.turn(1)).jobs).toMatchObject([{ token: 2, deferred: 1 }]);
});

describe("round-robin", () => {
  const backlog = `${jobsOf("a", 5)} ${jobsOf("b", 5)} ${jobsOf("", 5)}`;

  it.each([
    [5, "a1 b1 1 a2 b2"],
    [6, "a1 a2 b1 b2 1 2"],
    [10, "a1 a2 a3 b1 b2 b3 1 2 3 a4"],
  ])("shares a claim of %i between lanes and jobs without one", async (want, claimed) => {
    expect(await (await claimScene({}, backlog)).claim(want)).toBe(claimed);
  });

  it("keeps a round's share through smaller claims", async () => {
    const q = await claimScene({}, backlog);
    await q.lane("a").weight(2);
    await q.lane("b").weight(2);
    expect([await q.claim(6), await q.claimSingly()]).toEqual(["a1 a2 a3 a4 b1 b2", "b3 b4 1 2 a5 b5 3 4 5"]);
  });

  it("cuts a turn short when the lane's weight is lowered", async () => {
    const q = await claimScene({}, backlog);
    await q.lane("a").weight(5);
    await q.claim(1);
    await q.lane("a").weight(null);
    expect(await q.claim(3)).toBe("a2 b1 1");
  });

  it("gives the next lane a whole turn after one runs empty", async () => {
    const q = await claimScene({}, "a1 a2 b1 b2 b3 b4 c1");
    for (const lane of "ab") await q.lane(lane).weight(3);
    expect(await q.claimSingly()).toBe("a1 a2 b1 b2 b3 c1 b4");
  });

  it.each(["jobs", "slots"] as const)("fills each batch from one lane when lanes share %s", async (fairness) => {
    const q = await claimScene({ fairness }, backlog);
    for (const lane of ["a", "b", ""]) expect(await q.claim(3, "o", 1, 3)).toBe(jobsOf(lane, 3));
  });

  it.each(["jobs", "slots"] as const)("lets no lane that keeps returning starve other jobs (%s)", async (fairness) => {
    const q = await claimScene({ fairness, lanes: { concurrency: 1 } }, "a1 a2 a3 1 2");
    for (const job of ["a1", "1", "a2", "2", "a3"]) {
      expect(await q.claim(1)).toBe(job);
      await q.end(job);
    }
  });

  it("keeps a lane-only claim within the queue's limit, and ends cooldowns for it", async () => {
    const q = await claimScene({ concurrency: 5, lanes: { rate: { max: 3, duration: 1000 } } }, jobsOf("a", 7));
    expect(await q.act("GBCLAIM", { lease_ms: LEASE_MS, size: 0 })).toHaveLength(3);
    q.clock.shift(1000);
    expect(await q.act("GBCLAIM", { lease_ms: LEASE_MS, size: 9 })).toHaveLength(2);
  });
});

describe("slot fairness", () => {
  it("gives each slot to the lane with the fewest active jobs per weight", async () => {
    const q = await claimScene({ fairness: "slots" }, `${jobsOf("a", 9)} ${jobsOf("b", 9)}`);
    await q.lane("a").weight(3);
    expect(await q.claim(8)).toBe("a1 a2 a3 a4 a5 a6 b1 b2");
    await q.end("a1");
    expect(await q.claim(1)).toBe("a7");
    await q.end("a2 a3 b1");
    expect(await q.claim(1)).toBe("b3");
  });

  it.each([
    ["a", ""],
    ["", "a"],
  ])("lets '%s' wait while it has more active jobs than '%s'", async (busy, idle) => {
    const q = await claimScene({ fairness: "slots" }, jobsOf(busy, 5));
    await q.claim(3);
    await q.add(jobsOf(idle, 5));
    for (const at of [1, 2, 3]) expect(await q.claim(1)).toBe(`${idle}${at}`);
  });

  it("rotates among equal lanes and jobs without a lane", async () => {
    const q = await claimScene({ fairness: "slots" }, "a1 a2 a3 b1 b2 b3 1 2 3");
    for (const job of ["a1", "b1", "1", "a2", "b2", "2"]) {
      expect(await q.claim(1)).toBe(job);
      await q.end(job);
    }
  });

  it("gives the slots that a full or empty lane leaves to the others", async () => {
    const q = await claimScene({ fairness: "slots" }, `a1 a2 b1 ${jobsOf("c", 6)}`);
    await q.lane("a").limit(1);
    expect([await q.claim(7), await q.ring()]).toEqual(["a1 b1 c1 c2 c3 c4 c5", "c"]);
  });
});

it.each(["jobs", "slots"] as const)("lanes behind a full ring keep their order and pauses (%s)", async (fairness) => {
  const q = await claimScene({ fairness });
  const firsts = Array.from({ length: 1029 }, (_, at) => `${at}x1`);
  for (const part of [firsts.slice(0, 1000), firsts.slice(1000)]) await q.add(part.join(" "));
  await q.add("0x2");
  await q.lane("1024x").pause();
  await q.act("GPAUSE", { group: "1025x" });
  await q.queue.remove(q.id("1026x1"));
  await q.lane("1028x").rate({ max: 5, duration: 1000 });
  expect(await q.claim(1)).toBe("0x1");
  expect(await q.act("LANES", { cursor: "1022x", n: 5 })).toEqual([1026, "1023x", "1027x", "1028x", "0x", "1x"]);
  expect(await q.act("LANES", { cursor: "1028x", n: 1 })).toEqual([1026, "0x"]);
  expect(await q.lane("1028x").status()).toMatchObject({ rateLimitedMs: 0, runnable: 1 });
  expect(await q.queue.count()).toBe(1028);
});

it.each([
  [false, "a1"],
  [true, ""],
])("a lane's drain with suspended: %s leaves the resumed workflows [%s]", async (suspended, left) => {
  const q = await claimScene({}, "a1 a2");
  await q.sleep(await q.claim(1), 100);
  q.clock.shift(100);
  await q.turn(0);
  await q.lane("a").drain({ suspended });
  expect(await q.claim()).toBe(left);
});

it("the cursor follows each claim, whichever of its fields change", async () => {
  const q = await claimScene({}, ["a", "b", "c", "d", "e", "f"].map((lane) => jobsOf(lane, 3)).join(" "));
  const claimAndRead = async () => {
    await q.claim(1);
    return ((await q.command("HMGET", "cursor", "passed", "credit", "share", "ahead")) as string[]).join(" ");
  };
  await q.command("HSET", "gweight", "c", "2");
  for (const cursor of ["1 0 1 -1", "2 0 1 -1", "2 1 1 -1", "3 0 1 -1"]) expect(await claimAndRead()).toBe(cursor);
  await q.add("1");
  expect(await claimAndRead()).toBe("4 0 1 2");
  await q.command("DEL", "pending");
  expect(await claimAndRead()).toBe("5 0 1 -1");
});
