/** The shortcuts of `ADMIT` give the same replies, events and keys as the general path. */

import { expect, it } from "vitest";
import { dumpQueue } from "../../../src/integrations/testing/dump.ts";
import { createRandom, createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { createIdGenerator } from "../../../src/protocol/id-generator.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { generalAdmit } from "../../../src/transition/job/admit.ts";
import { plainAdmit } from "../../../src/transition/logic/plain/plain-admit.ts";
import { TRANSITIONS } from "../../../src/transition/transitions.generated.ts";
import { BASE, commandsOf, FAR, SAMPLES, type Sample } from "./feature-samples.ts";

const TURN_KEYS = ["pending", "active", "schedule", "wake", ""].map((suffix) => BASE + suffix);

async function openPair(paths: Record<string, number>) {
  const ports = createTestPorts();
  const fast: Partial<typeof TRANSITIONS> = {
    ADMIT: (s, keys, args) => {
      const isPlain = plainAdmit(s, keys[0], keys[1], args);
      paths[isPlain ? "fastAdds" : "generalAdds"] += 1;
      return isPlain ? [] : generalAdmit(s, keys, args);
    },
  };
  const engines = [fast, { ADMIT: generalAdmit }].map(
    (own) => new EmbeddedEngine({ ports, transitions: { ...TRANSITIONS, ...own } }),
  );
  const events: string[][] = [[], []];
  for (const [at, engine] of engines.entries())
    await engine.subscribe(`${BASE}events`, (text) => events[at].push(text));
  const both = async <Value>(call: (engine: EmbeddedEngine) => Promise<Value>) => {
    const [actual, expected] = await Promise.all(engines.map(call));
    expect(actual).toEqual(expected);
    return actual;
  };
  return { clock: ports.clock, events, both };
}

/** Mostly plain calls, each with a small chance of something that the fast path must leave alone. */
function workload(seed: number, clock: { now(): number }) {
  const random = createRandom(seed);
  const one = <Item>(...list: Item[]) => list[Math.floor(random() * list.length)];
  const rarely = <Item>(usual: Item, ...others: Item[]) => (random() < 0.04 ? one(...others) : usual);
  const generateId = createIdGenerator({ node: 1, clock: () => clock.now() });
  const held: string[][] = [];
  let lastId = generateId("JOB");
  const valueOf = (letter: string) =>
    ({
      n: one("mail", "", "default", 'a"\xe9'),
      o: one("", "{}"),
      p: "3",
      g: "lane",
      i: "400",
      x: "900",
      f: "1",
      r: "900",
    })[letter] ?? one("a", "b", "c");
  const add = () => {
    const shape = rarely(rarely(one("", "n", "o", "no"), "i", "or", "nor"), "p", "g", "x", "f", "d", "j");
    const rows = Array.from({ length: one(1, 1, 2, 5) }, () => {
      lastId = rarely(generateId("JOB"), lastId);
      return [lastId, one("", "{}"), ...shape.split("").map(valueOf)];
    });
    return [shape, String(rows.length), ...rarely(rows, rows.toReversed()).flat()];
  };
  const turn = () => {
    const op = rarely<string>(one("c", "r"), "b", "d", "u");
    const jobs = held.splice(one(0, 0, 1), one(0, 1, 1, 4));
    const rows = rarely(jobs, [...jobs, ...jobs], jobs.toReversed()).map(([id, token]) => [
      id,
      rarely(token, "0", "7"),
      ...(op === "r" ? [one("p", '{"ok":1}')] : op === "d" ? ["1"] : []),
    ]);
    const terms = one<string[]>(
      [],
      ["t", "1", one("", "0", "2", "5"), one("0", "0", "500"), "10", "0", rarely("0", "900")],
    );
    const runs: string[] = rows.length === 0 ? [] : [...terms, op, String(rows.length), ...rows.flat()];
    return [rarely("w1", ""), "30000", one("0", "1", "3"), ...runs, "p", "1", one("0", "0", "2"), "2"];
  };
  const command = () => {
    const row = `${BASE}job:${held[0]?.[0]}`;
    return rarely(
      one(
        ["DEL", `${BASE}wake`],
        ["DEL", `${BASE}listeners`, `${BASE}meta`],
        ["SET", `${BASE}listeners`, one("0", "9000000000000")],
        ["RPUSH", `${row}:logs`, "line"],
      ),
      ["HSET", `${BASE}meta`, one("paused", "concurrency", "keep_n"), "1"],
      [
        "HSET",
        `${BASE}meta`,
        ...one(["order", "fifo"], ["tenancy", "1", "max_waiting", "2"], ["events_bytes", "9999"]),
      ],
      ["ZADD", `${BASE}rest`, "9000000000000", ""],
      ["HSET", row, "wait", "9000000000000"],
      ["DEL", `${BASE}job:${lastId}`],
    );
  };
  return { one, held, add, turn, command };
}

it("matches the general path on random workloads", async () => {
  const paths = { fastAdds: 0, generalAdds: 0 };
  for (let seed = 1; seed <= 120; seed++) {
    const { clock, events, both } = await openPair(paths);
    const { one, held, add, turn, command } = workload(seed, clock);
    for (let step = 0; step < 60; step++) {
      const draw = one(add, turn, turn, command);
      const args = draw();
      clock.shift(one(0, 1, 50));
      if (draw === add) await both((engine) => engine.act("ADMIT", [BASE, TURN_KEYS[0]], args));
      else if (draw === command) await both((engine) => engine.command(args));
      else {
        const [, , , jobs] = (await both((engine) => engine.act("TURN", TURN_KEYS, args))) as string[][];
        for (let at = 0; at < jobs.length; at += 8) held.push([jobs[at], String(jobs[at + 1])]);
        await both((engine) => engine.command(["LLEN", `${BASE}wake`]));
      }
      if (step % 10 === 9) await both((engine) => dumpQueue(engine, "q"));
    }
    await clock.settle();
    expect(events[0], `seed ${seed}`).toEqual(events[1]);
    await both((engine) => engine.close());
  }
  for (const [path, count] of Object.entries(paths)) expect(count, path).toBeGreaterThan(100);
});

/** Everything that is stored about a queue and that can affect an add. */
const SETUPS: Record<string, Sample["setup"]> = {
  ...Object.fromEntries(SAMPLES.map(({ name, setup }) => [name, setup])),
  "a concurrency limit of one": [["HSET", "meta", "concurrency", "1"]],
  "a rate limit with room": [["HSET", "meta", "max", "9", "duration", "900"]],
  "LIFO order": [["HSET", "meta", "order", "lifo"]],
  "a backlog cap": [["HSET", "meta", "tenancy", "1", "max_waiting", "1"]],
  "lane defaults": [["HSET", "meta", "tenancy", "1", "lane_ordered", "1", "lane_concurrency", "1"]],
  "caps with room": [["HSET", "meta", "tenancy", "1", "max_waiting", "9999", "lane_max_waiting", "9999"]],
  "a default lane cap": [["HSET", "meta", "tenancy", "1", "lane_max_waiting", "2"]],
  "LIFO order and lanes ordered by default": [["HSET", "meta", "order", "lifo", "tenancy", "1", "lane_ordered", "1"]],
  "a paused lane": [["SADD", "paused", "lane"]],
  "a lane cooldown": [["ZADD", "rest", FAR, "lane"]],
  "an ordered lane": [["SADD", "gordered", "lane"]],
  "a lane index": [
    ["ZADD", "gindex:depths", "0", "{total}"],
    ["ZADD", "gindex:names", "0", ""],
  ],
};

/** Every combination of the letters that the single-job shortcut takes, and one shape for each other letter. */
const SHAPES = [
  ...[["no"], ["p"], ["g"], ["d"], ["j", "k"], ["x"], ["y"]]
    .reduce((shapes, choices) => shapes.flatMap((shape) => [shape, ...choices.map((next) => shape + next)]), [""])
    .map((shape) => shape.replace(/o(p?g?)/, "$1o")),
  ..."a i dm dt dw gl c f r pr ngoyr djr".split(" "),
];

it.each(Object.keys(SETUPS))("adds single jobs as the general path does on a queue with %s", async (name) => {
  const paths = { fastAdds: 0, generalAdds: 0 };
  const { clock, events, both } = await openPair(paths);
  for (const command of commandsOf(SETUPS[name], ["other"])) await both((engine) => engine.command(command));
  const generateId = createIdGenerator({ node: 1, clock: () => clock.now() });
  for (const [at, shape] of SHAPES.entries()) {
    // The second ID is the lower one, and the third add repeats the names of the first.
    const [low, high, other] = [generateId("JOB"), generateId("JOB"), generateId("JOB")];
    for (const [id, key] of [high, low, other].map((each, place) => [each, `${at}-${place % 2}`])) {
      const values: Record<string, string> = {
        g: "lane",
        d: `d${key}`,
        j: key,
        k: key,
        m: "replace",
        f: "1",
        y: "a\0b\0",
      };
      const args = [shape, "1", id, "{}", ...shape.split("").map((letter) => values[letter] ?? "900")];
      await both((engine) => engine.act("ADMIT", [BASE, TURN_KEYS[0]], args));
      await both((engine) => engine.command(["DEL", `${BASE}wake`]));
    }
    await both((engine) => engine.act("TURN", TURN_KEYS, ["w", "30000", "3"]));
    await both((engine) => engine.command(["DEL", `${BASE}wake`]));
  }
  await both((engine) => dumpQueue(engine, "q"));
  await clock.settle();
  expect(events[0]).toEqual(events[1]);
  // A job that a cap rejects takes the general path.
  expect(paths.fastAdds > 420).toBe(!name.endsWith(" cap"));
  await both((engine) => engine.close());
});

/** Opens two equal queues with listeners. Each test gives one of them calls that a bulk shortcut cannot take. */
async function openTwins(setup: Sample["setup"]) {
  const ports = createTestPorts();
  const engines = [new EmbeddedEngine({ ports }), new EmbeddedEngine({ ports })];
  const events: string[][] = [[], []];
  for (const [at, engine] of engines.entries()) {
    await engine.subscribe(`${BASE}events`, (text) => events[at].push(text));
    await engine.command(["SET", `${BASE}listeners`, "0"]);
    for (const command of commandsOf(setup, ["other"])) await engine.command(command);
  }
  const expectSameQueues = async () => {
    await ports.clock.settle();
    expect(events[0]).toEqual(events[1]);
    expect(await dumpQueue(engines[0], "q")).toEqual(await dumpQueue(engines[1], "q"));
    await Promise.all(engines.map((engine) => engine.close()));
  };
  const generateId = createIdGenerator({ node: 1, clock: () => ports.clock.now() });
  return { engines, newId: () => generateId("JOB"), expectSameQueues };
}

const OTHER_VALUES: Record<string, string> = { g: "lane", f: "1", m: "replace", y: "a\0b\0" };

it.each(Object.keys(SETUPS))("adds free names in bulk as the planning does on a queue with %s", async (name) => {
  const { engines, newId, expectSameQueues } = await openTwins(SETUPS[name]);
  for (const shape of ["j", "k", "d", "dj", "npoj", "gd", "gjx", "gjy", "dy", "dm"]) {
    const [low, high] = [newId(), newId()];
    // Free names with IDs in descending order, then a name that is taken, a repeated name and an ID that is taken.
    for (const jobs of [
      [`${high} a`, `${low} b`],
      [`${newId()} c`, `${newId()} a`],
      [`${newId()} d`, `${newId()} d`],
      [`${low} e`, `${newId()} f`],
    ]) {
      const rows = jobs.map((job) => {
        const [id, key] = job.split(" ");
        const valueOf = (letter: string) =>
          "djk".includes(letter) ? `${shape}-${letter}-${key}` : (OTHER_VALUES[letter] ?? "900");
        return [id, "{}", ...shape.split("").map(valueOf)];
      });
      const calls = [[shape, "2", ...rows.flat()], rows.flatMap((row) => [shape, "1", ...row])];
      const [oneRun, twoRuns] = await Promise.all(
        engines.map((engine, at) => engine.act("ADMIT", [BASE, TURN_KEYS[0]], calls[at])),
      );
      expect(oneRun, shape).toEqual(twoRuns);
    }
  }
  await expectSameQueues();
});

it.each(Object.keys(SETUPS))("adds siblings together as it does one by one on a queue with %s", async (name) => {
  const { engines, newId, expectSameQueues } = await openTwins(SETUPS[name]);
  const fadd = async (at: number, args: string[]) => await engines[at].act("FADD", [TURN_KEYS[0], BASE], args);
  for (const [at, shape] of ["", "n", "npo", "c", "f", "g", "i", "x", "d", "j"].entries()) {
    const link = [newId(), "parents", ["fp", "id", "rm"][at % 3]];
    const values = shape.split("").map((letter) => OTHER_VALUES[letter] ?? "900");
    const [low, middle, high, taken, twice] = Array.from({ length: 5 }, newId);
    // New IDs, then one that is taken behind a new one, then one that is repeated.
    for (const ids of [
      [middle, high, taken],
      [low, taken],
      [twice, twice],
    ]) {
      const steps = ids.map((id) => {
        const child = [...link, shape, id, `"${id}"`, ...values, ...(at % 2 === 0 ? ["new", id, "", "", ""] : [])];
        return ["child", String(child.length), ...child];
      });
      const oneByOne = await Promise.all(steps.map((step) => fadd(1, step)));
      expect(await fadd(0, steps.flat()), shape).toEqual(oneByOne.flat());
    }
  }
  await expectSameQueues();
});

it("rejects a sibling whose ID is malformed or that of its parent", async () => {
  const { engines, newId, expectSameQueues } = await openTwins([]);
  const [first, parent] = [newId(), newId()];
  const step = (id: string) => ["child", "6", parent, "", "fp", "", id, "{}"];
  for (const id of ["short", parent]) {
    const added = engines[0].act("FADD", [TURN_KEYS[0], BASE], [...step(first), ...step(id)]);
    await expect(added).rejects.toThrow(/bad argument (?:id|parent_id)$/);
  }
  await expectSameQueues();
});
