/** Who gets a named limiter's permits, and how long the others are told to wait (docs/protocol/limiters.md). */

import { describe, expect, it } from "vitest";
import { ClaimScene } from "../claim-scene.ts";

type Rates = (string | number)[];
type Status = [held: number, inPlace: number, pausedMs: number, left: number[], queues: unknown[]];

const WINDOW = [10, 4000, "window", 0];
const SLIDING = [10, 4000, "sliding", 0];
const BUCKET = [3, 4000, "bucket", 10];
const STARTED = { rank: "started", waitMs: 60_000 };

function limiter(rates: Rates, concurrency = 0) {
  const q = new ClaimScene();
  let calls = 0;
  const ask = ({
    name = `p${calls++}`,
    queue = "",
    lane = "",
    rank = "new",
    cost = 1,
    waitMs = 0,
    patience = "bounded",
  } = {}) => {
    const usesOffer = Number(rank === "offered");
    return q.act<[string, number]>("PTAKE", {
      permit: name,
      queue,
      lane,
      rank,
      offer: usesOffer,
      cost,
      concurrency,
      lease_ms: 5000,
      wait_ms: waitMs,
      patience,
      rate: rates,
    });
  };
  const poll = (queue: string, waiting: number, { cost = 1, unused = 0, pollMs = 9000 } = {}) =>
    q.act<[number, number, string]>("POFFER", {
      queue,
      waiting,
      cost,
      unused,
      concurrency,
      poll_ms: pollMs,
      rate: rates,
    });
  const status = () => q.act<Status>("PSTATUS", { rate: rates });
  return {
    q,
    ask,
    poll,
    status,
    take: async (...request: Parameters<typeof ask>) => (await ask(...request))[0],
    offer: async (...request: Parameters<typeof poll>) => (await poll(...request))[0],
    left: async () => (await status())[3],
    pause: (ms: number) => q.act("PADJUST", { pause_ms: ms, refund: 0, charged_at: 0, rate: rates }),
    release: (name: string) => q.act("PERMIT", { permit: name, lease_ms: 0, held_ms: 10 }),
  };
}

describe("rate limits", () => {
  it.each([
    [WINDOW, 3999, 2],
    [WINDOW, 4000, 10],
    [SLIDING, 3999, 2],
    [SLIDING, 4000, 10],
    [BUCKET, 1333, 2],
    [BUCKET, 1334, 3],
    [BUCKET, 10_666, 9],
    [BUCKET, 10_667, 10],
    [WINDOW, -9000, 2],
    [SLIDING, -9000, 2],
    [BUCKET, -9000, 2],
  ])("%j, %i ms after a cost of 8, has %i left", async (rates, ms, units) => {
    const { q, take, left } = limiter(rates);
    await take({ cost: 8 });
    q.clock.shift(ms);
    expect(await left()).toEqual([units]);
  });

  it.each([
    [WINDOW, 1, 3700],
    [SLIDING, 1, 3700],
    [SLIDING, 3, 3700],
    [BUCKET, 1, 1034],
    [BUCKET, 4, 5034],
  ])("%j, used up 300 ms ago, has %i units in %i ms", async (rates, cost, ms) => {
    const { q, ask, take } = limiter(rates);
    await take({ cost: 10 });
    q.clock.shift(300);
    expect(await ask({ cost })).toEqual(["later", ms]);
    q.clock.shift(ms - 1);
    expect(await ask({ cost })).toEqual(["later", 1000]);
    q.clock.shift(1);
    expect(await take({ cost })).toBe("granted");
  });

  it.each([
    [SLIDING, 3333, 1, 9],
    [BUCKET, 2000, 2, 3],
  ])("%j remembers its earlier usage across a call", async (rates, ms, units, later) => {
    const { q, take, left } = limiter(rates);
    await take({ cost: 8 });
    q.clock.shift(ms);
    await take();
    expect(await left()).toEqual([units]);
    q.clock.shift(667);
    expect(await left()).toEqual([later]);
  });

  it("are counted separately, and the slowest sets the wait", async () => {
    const { q, ask, take, left } = limiter([12, 9000, "window", 0, ...WINDOW]);
    await take({ cost: 8 });
    expect([await ask({ cost: 3 }), await ask({ cost: 5 })]).toEqual([
      ["later", 4000],
      ["later", 9000],
    ]);
    q.clock.shift(5000);
    expect(await left()).toEqual([4, 10]);
  });

  it("cap a cost at the smallest capacity", async () => {
    const { take, left, offer } = limiter([...BUCKET, 25, 9000, "window", 0]);
    expect(await offer("a", 3, { cost: 99 })).toBe(1);
    expect([await take({ queue: "a", rank: "offered", cost: 99 }), await left()]).toEqual(["granted", [0, 15]]);
  });

  it.each([
    [WINDOW, 0],
    [WINDOW, 3999],
    [WINDOW, 4000],
    [SLIDING, 0],
    [SLIDING, 6000],
    [SLIDING, 8000],
    [BUCKET, 0],
    [BUCKET, 2000],
    [BUCKET, 9000],
  ])("%j refunds a call after %i ms without refunding a later one", async (rates, ms) => {
    const { q, ask, take, left } = limiter(rates);
    const [, chargedAt] = await ask({ cost: 4 });
    q.clock.shift(ms);
    await take({ cost: 3 });
    await q.act("PADJUST", { pause_ms: 0, refund: 4, charged_at: chargedAt, rate: rates });
    expect(await left()).toEqual([7]);
  });

  it.each([
    [[0, 1000, "window", 0]],
    [[5, 0, "window", 0]],
    [[5, 1000, "leaky", 0]],
    [[5, 1000, "bucket", -1]],
    [[5, 1000, "window"]],
  ])("reject %j after a valid one", async (rate) => {
    await expect(limiter([...WINDOW, ...rate]).take()).rejects.toThrow("rate");
  });
});

it("a pause stops started work and offers, and only a longer one replaces it", async () => {
  const { q, ask, take, offer, pause } = limiter(WINDOW);
  expect([await pause(2000), await pause(7000), await pause(3000)]).toEqual([2000, 7000, 7000]);
  q.clock.shift(4500);
  expect([await ask({ rank: "started" }), await offer("a", 1)]).toEqual([["later", 2500], 0]);
  q.clock.shift(2500);
  expect(await take()).toBe("granted");
});

it("a permit ends with its lease, unless it is renewed", async () => {
  const { q, take, release } = limiter([], 2);
  for (const name of "ab") await take({ name });
  await q.act("PERMIT", { permit: "a", lease_ms: 9000, held_ms: 0 });
  await q.act("PERMIT", { permit: "b", lease_ms: 3000, held_ms: 0 });
  q.clock.shift(2999);
  expect(await take()).toBe("later");
  q.clock.shift(1);
  expect([await take(), await take()]).toEqual(["granted", "later"]);
  expect([await release("a"), await release("b")]).toEqual([1, 0]);
});

describe("a caller that waits in place", () => {
  it.each([
    [4000, "bounded", "wait"],
    [3999, "bounded", "later"],
    [1, "patient", "wait"],
  ])("with %i ms, %s, for a window of 4 s gets `%s`", async (waitMs, patience, outcome) => {
    const { ask, take, status } = limiter(WINDOW);
    await take({ cost: 10 });
    expect(await ask({ queue: "a", waitMs, patience })).toEqual([outcome, 4000]);
    expect(await status()).toEqual(outcome === "wait" ? [0, 1, 0, [0], []] : [0, 0, 0, [0], ["a", 1]]);
  });

  it("keeps its place when it asks again", async () => {
    const { q, take, release } = limiter([], 1);
    for (const name of "acbc") {
      await take({ ...STARTED, name });
      q.clock.shift(5);
    }
    await release("a");
    expect([await take({ ...STARTED, name: "b" }), await take({ ...STARTED, name: "c" })]).toEqual(["wait", "granted"]);
  });

  it("is not overtaken by cheaper calls or offers, and its cost ends with its wait", async () => {
    const { take, offer, release, pause, q } = limiter(WINDOW);
    await take({ cost: 6 });
    await take({ ...STARTED, name: "costly", cost: 5 });
    expect([await take({ ...STARTED, name: "cheap", cost: 2 }), await release("cheap")]).toEqual(["wait", 0]);
    expect([await take(), await offer("a", 1)]).toEqual(["later", 0]);
    await release("costly");
    await pause(10);
    await take(STARTED);
    q.clock.shift(10);
    expect(await offer("a", 9)).toBe(3);
  });

  it("is told how many windows the callers before it need", async () => {
    const { ask } = limiter([2, 4000, "window", 0]);
    const waits = [];
    for (let calls = 0; calls < 7; calls++) waits.push((await ask(STARTED))[1]);
    expect(waits.slice(2)).toEqual([4000, 4000, 8000, 8000, 12_000]);
  });

  it.each(["gives up", "disappears"])("holds nobody back once it %s", async (how) => {
    const { q, take, release } = limiter([], 1);
    await take({ name: "a" });
    await take({ name: "b", waitMs: 100 });
    await take({ ...STARTED, name: "c" });
    if (how === "gives up") await take({ name: "b" });
    else q.clock.shift(350);
    await release("a");
    expect(await take({ ...STARTED, name: "c" })).toBe("granted");
  });
});

describe("offers", () => {
  it("reserve their cost against new jobs, but not against started work", async () => {
    const { take, offer } = limiter(WINDOW);
    expect(await offer("a", 2, { cost: 4 })).toBe(2);
    expect([await take({ cost: 3 }), await take({ cost: 2 }), await take({ rank: "started", cost: 3 })]).toEqual([
      "later",
      "granted",
      "granted",
    ]);
  });

  it.each([
    ["taken", 1],
    ["returned", 4],
  ])("stop reserving the cost of one that is %s", async (how, count) => {
    const { take, offer } = limiter(WINDOW);
    await offer("a", 3, { cost: 3 });
    if (how === "taken") await take({ queue: "a", rank: "offered", cost: 3 });
    else await offer("a", 0, { cost: 0, unused: 1 });
    expect(await offer("b", 9)).toBe(count);
  });

  it.each([
    [WINDOW, 0],
    [[], 10],
  ])("lapse a second after the oldest (rates %j, concurrency %i)", async (rates, concurrency) => {
    const { q, offer } = limiter(rates, concurrency);
    await offer("a", 4);
    q.clock.shift(999);
    expect([await offer("a", 6), await offer("b", 20)]).toEqual([6, 0]);
    q.clock.shift(1);
    expect(await offer("b", 20)).toBe(10);
  });

  it("are at most 64 for one queue", async () => {
    const { offer } = limiter([], 500);
    expect([await offer("a", 40), await offer("a", 99)]).toEqual([40, 24]);
  });

  it("pass over a queue whose jobs cannot start, which still holds back its own new jobs", async () => {
    const { take, offer } = limiter([], 3);
    expect(await offer("a", 5, { cost: 0 })).toBe(0);
    expect([await take({ queue: "b" }), await take({ queue: "a" }), await offer("b", 9)]).toEqual([
      "granted",
      "later",
      2,
    ]);
  });

  it("leave the next job's cost for a queue with an earlier turn, until its workers are a second late", async () => {
    const { q, offer, pause } = limiter(WINDOW);
    await pause(100);
    await offer("a", 1, { cost: 7 });
    q.clock.shift(1099);
    expect(await offer("b", 20)).toBe(3);
    q.clock.shift(1);
    expect(await offer("b", 17)).toBe(7);
  });

  it("go to the same queue again if started work took its permit", async () => {
    const { take, offer, release } = limiter([], 1);
    await take({ name: "first" });
    for (const queue of "ab") await offer(queue, 5);
    await release("first");
    await offer("a", 5);
    await take({ ...STARTED, name: "started" });
    expect(await take({ queue: "a", rank: "offered" })).toBe("later");
    await release("started");
    expect([await offer("b", 5), await offer("a", 5)]).toEqual([0, 1]);
  });

  it("are asked for again when the rate opens, or after an eighth of the wait for a release", async () => {
    const rated = limiter(WINDOW);
    await rated.take({ cost: 10 });
    expect([(await rated.poll("a", 1))[1], (await rated.poll("a", 1, { pollMs: 700 }))[1]]).toEqual([4000, 700]);
    const { q, take, poll } = limiter([], 1);
    await take();
    expect((await poll("a", 1))[1]).toBe(3);
    q.clock.shift(800);
    expect((await poll("a", 1))[1]).toBe(100);
  });
});

it("the status lists each waiting queue as queues come and go", async () => {
  const { take, offer, status } = limiter([], 1);
  for (const queue of ["", "", "a", "b 2", "b 2", "c"]) await take({ queue });
  await offer("a", 0, { cost: 0 });
  await offer("d", 7);
  expect(await status()).toEqual([1, 0, 0, [], ["d", 7, "b 2", 2, "c", 1]]);
});

describe("the only job of a lane", () => {
  async function backlog(concurrency: number) {
    const made = limiter([], concurrency);
    await made.pause(10);
    await made.take({ queue: "a", lane: "busy" });
    await made.offer("a", 50);
    made.q.clock.shift(10);
    return made;
  }

  it.each([
    [3, "later"],
    [4, "granted"],
  ])("beside a backlog and %i free permits gets `%s`", async (free, outcome) => {
    const { take } = await backlog(free);
    expect([await take({ queue: "a", lane: "busy" }), await take({ queue: "b", lane: "busy" })]).toEqual([
      "later",
      outcome,
    ]);
  });

  it("passes a backlog three times, and then alternates with it", async () => {
    const { take } = await backlog(20);
    for (const lane of "bcde") expect(await take({ queue: "a", lane })).toBe(lane === "e" ? "later" : "granted");
    await take({ queue: "a", lane: "busy", rank: "offered" });
    expect([await take({ queue: "a", lane: "f" }), await take({ queue: "a", lane: "g" })]).toEqual([
      "granted",
      "later",
    ]);
  });

  it.each([
    [4000, 500],
    [600, 300],
  ])("that a window of %i ms refused has permits kept for %i ms", async (duration, ms) => {
    const { q, take, offer } = limiter([10, duration, "window", 0]);
    await take({ cost: 10 });
    q.clock.shift(duration - 1);
    await take({ queue: "a", lane: "quiet" });
    q.clock.shift(1);
    await take(STARTED);
    expect([await offer("b", 9), await take()]).toEqual([3, "later"]);
    for (let jobs = 0; jobs < 3; jobs++) await take({ queue: "b", rank: "offered" });
    expect([await offer("b", 2), await take(STARTED)]).toEqual([0, "granted"]);
    q.clock.shift(ms - 1);
    expect(await offer("b", 2)).toBe(0);
    q.clock.shift(1);
    expect(await offer("b", 2)).toBe(2);
  });
});

it.each([
  ["ab", 499, 3],
  ["ab", 500, 9],
  ["a", 500, 3],
])(
  "if the line of %s is empty %i ms after a newcomer of ab was refused, another queue gets %i offers",
  async (queue, ms, count) => {
    const { q, take, offer } = limiter([10, 400, "window", 0]);
    await take({ cost: 10 });
    await take({ queue: "ab", lane: "quiet" });
    q.clock.shift(ms);
    await offer(queue, 0, { cost: 0 });
    expect(await offer("c", 9)).toBe(count);
  },
);

it("a refused job keeps its cost from new jobs for a second, while it joins its line", async () => {
  const { q, take } = limiter(WINDOW);
  await take({ cost: 6 });
  await take({ queue: "a", cost: 5 });
  q.clock.shift(999);
  expect(await take()).toBe("later");
  q.clock.shift(1);
  expect(await take()).toBe("granted");
});
