/** Jobs as a definition adds them, with a lane, a tag and a kept result, share the paths of plain jobs. */

import { expect, it, onTestFinished } from "vitest";
import { dumpQueue } from "../../../src/integrations/testing/dump.ts";
import { countedEngine } from "./counted-engine.ts";
import { BASE } from "./feature-samples.ts";

const TURN_KEYS = ["pending", "active", "schedule", "wake", ""].map((suffix) => BASE + suffix);
const RESULT_MS = "60000";

/** `names` has the letters of a deduplication ID and a custom ID, if the jobs get one. */
async function openQueue(names = "", resultMs = RESULT_MS) {
  const { engine, rows, take, clock } = countedEngine();
  onTestFinished(() => engine.close());
  const notified: string[] = [];
  await engine.subscribe(`${BASE}results`, (id) => notified.push(id));
  const add = async (count: number, jobName = "mail") => {
    const ids = rows(count).map(({ id }) => id);
    const nameOf = (id: string) => names.split("").map((letter) => (letter === "j" ? `%id:${id}` : id));
    const values = ids.flatMap((id) => [id, "{}", jobName, `lane-${id}`, ...nameOf(id), "user:1\0"]);
    await engine.act("ADMIT", [BASE, TURN_KEYS[0]], [`ng${names}y`, String(count), ...values]);
    return ids;
  };
  const addAwaited = async (count: number, waitMs: string) => {
    const ids = rows(count).map(({ id }) => id);
    const values = ids.flatMap((id) => [id, "{}", "mail", `lane-${id}`, "user:1\0", waitMs]);
    await engine.act("ADMIT", [BASE, TURN_KEYS[0]], ["ngyr", String(count), ...values]);
    return ids;
  };
  const turn = (worker: string, want: number, ...runs: string[]) =>
    engine.act("TURN", TURN_KEYS, [worker, "30000", String(want), ...runs]);
  const claim = async (worker = "w", jobName = "mail") => {
    const [, , , jobs] = (await turn(worker, 100, "w", "1", "1000", "100", `["${jobName}"]`)) as string[][];
    return jobs.filter((_, at) => at % 8 === 0);
  };
  const completeTogether = (ids: string[], keep = "0") => {
    const results = ids.flatMap((id) => [id, "1", `"${id}"`]);
    return turn("w", 0, "t", "1", keep, "0", "10000", "0", resultMs, "r", String(ids.length), ...results);
  };
  const completeAlone = (id: string, keep: string) =>
    engine.act("COMPLETE", [`${BASE}active`, `${BASE}job:${id}`, BASE], [id, "1", `"${id}"`, keep, "0", resultMs]);
  return { engine, clock, take, notified, add, addAwaited, claim, completeTogether, completeAlone };
}

it.each(["", "j", "d", "dj"].flatMap((names) => ["0", "5"].map((keep) => ({ names, keep }))))(
  "a run stores and announces results as COMPLETE does, with names $names and $keep jobs retained",
  async ({ names, keep }) => {
    const [together, alone] = await Promise.all([openQueue(names), openQueue(names)]);
    const [ids] = await Promise.all([together.add(3), alone.add(3)]);
    await Promise.all([together.claim(), alone.claim()]);
    await together.completeTogether(ids, keep);
    for (const id of ids) await alone.completeAlone(id, keep);
    await together.clock.settle();
    expect(together.notified).toEqual(ids);
    expect(await together.engine.command(["GET", `${BASE}job:${ids[2]}:result`])).toBe(`r"${ids[2]}"`);
    // Now, just before the results expire, and just after.
    for (const ms of [0, Number(RESULT_MS) - 1, 2]) {
      for (const { clock } of [together, alone]) clock.shift(ms);
      expect(await dumpQueue(together.engine, "q")).toEqual(await dumpQueue(alone.engine, "q"));
    }
  },
);

it.each([
  ["", 3],
  ["d", 5],
  ["j", 6],
])("each further completion with the names %j takes %i commands", async (names, commands) => {
  const { add, claim, completeTogether, take } = await openQueue(names);
  const counts: number[] = [];
  // The first completion of a minute also looks at the minutes that are kept.
  for (const size of [1, 2, 3]) {
    await add(size);
    const ids = await claim();
    take();
    await completeTogether(ids);
    counts.push(take().length);
  }
  expect(counts[2] - counts[1]).toBe(commands);
});

it("a single add indexes its tag within nine commands", async () => {
  const { engine, add, take } = await openQueue();
  const [id] = await add(1);
  expect(take()).toHaveLength(9);
  expect(await engine.command(["ZRANGE", `${BASE}gindex:tags`, "0", "-1"])).toEqual([`user:1\0${id}`]);
  expect(await engine.command(["HGET", `${BASE}job:${id}`, "tags"])).toBe("user:1\0");
});

it("a claim leaves other workers' lanes between its own, and reads each from the ring once", async () => {
  const { add, claim, take } = await openQueue();
  await claim("other", "sms");
  const [first, others, last] = await Promise.all([add(2), add(2, "sms"), add(1)]);
  take();
  expect(await claim()).toEqual([...first, ...last]);
  expect(await claim("other", "sms")).toEqual(others);
  await add(4);
  take();
  await claim();
  expect(take().filter(({ command }) => command === "LINDEX")).toHaveLength(4);
});

it.each([
  ["0", 0],
  ["5", 1],
])("with %s jobs retained, a completed job leaves %i entries in the tag index", async (keep, left) => {
  const { engine, add, claim, completeTogether } = await openQueue();
  const [done = "", running] = await add(2);
  await claim();
  await completeTogether([done], keep);
  const entries = (await engine.command(["ZRANGE", `${BASE}gindex:tags`, "0", "-1"])) as string[];
  expect(entries.slice(left)).toEqual([`user:1\0${running}`]);
});

it("a damaged tag index stops no completion", async () => {
  const { engine, add, claim, completeTogether } = await openQueue();
  const ids = await add(2);
  await claim();
  await engine.command(["SET", `${BASE}gindex:tags`, "damaged"]);
  expect(((await completeTogether(ids)) as unknown[])[0]).toEqual([]);
});

it.each(["1000", "90000"].flatMap((waitMs) => ["0", RESULT_MS].map((resultMs) => ({ waitMs, resultMs }))))(
  "a run delivers results that are awaited for $waitMs ms and kept for $resultMs as COMPLETE does",
  async ({ waitMs, resultMs }) => {
    const [together, alone] = await Promise.all([openQueue("", resultMs), openQueue("", resultMs)]);
    const [ids] = await Promise.all([together.addAwaited(3, waitMs), alone.addAwaited(3, waitMs)]);
    await Promise.all([together.claim(), alone.claim()]);
    await together.completeTogether(ids);
    for (const id of ids) await alone.completeAlone(id, "0");
    await Promise.all([together.clock.settle(), alone.clock.settle()]);
    expect(together.notified).toEqual(alone.notified);
    expect(together.notified).toContain(`${ids[0]} 1 ${resultMs} r"${ids[0]}"`);
    for (const ms of [999, 2, 58_998, 2, 29_998, 2]) {
      for (const { clock } of [together, alone]) clock.shift(ms);
      expect(await dumpQueue(together.engine, "q")).toEqual(await dumpQueue(alone.engine, "q"));
    }
  },
);

it("waiting for a job in a lane costs its add no command, and its completion two", async () => {
  const commandsOf = async (isAwaited: boolean) => {
    const { add, addAwaited, claim, completeTogether, take } = await openQueue();
    const ids = await (isAwaited ? addAwaited(1, "1000") : add(1));
    const adding = take().length;
    await claim();
    take();
    await completeTogether(ids);
    return [adding, take().length];
  };
  const [adding, completing] = await commandsOf(false);
  expect(await commandsOf(true)).toEqual([adding, completing + 2]);
});
