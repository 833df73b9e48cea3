/** Timers, requests and signals are still handled while the embedded engine runs commands continuously. */

import { describe, expect, it } from "vitest";
import type { Ports } from "../../../../src/core/engine/ports.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { POLL_MS, YIELD_AFTER_MS, YIELD_AFTER_REPLIES } from "../../../../src/storage/embedded/event-loop-yield.ts";

/** An engine whose clock and event loop the test advances. */
function setup() {
  const turns: (() => void)[] = [];
  const time = { now: 1000 };
  const base = createTestPorts();
  const ports: Ports = {
    ...base,
    clock: { now: () => time.now, after: (ms, action) => base.clock.after(ms, action) },
    later: (action) => void turns.push(action),
  };
  let whileItRuns = () => {};
  const COUNTS = () => {
    whileItRuns();
    return [];
  };
  const engine = new EmbeddedEngine({ ports, transitions: { COUNTS } });
  const act = (action: () => void) => {
    whileItRuns = action;
    return engine.act("COUNTS", [], []);
  };
  const answers: string[] = [];
  const ask = (text: string) => {
    const note = (end: string) => () => void answers.push(`${text} ${end}`);
    void engine.command(text === "bad" ? ["NONSENSE"] : ["PING", text]).then(note("ok"), note("refused"));
  };
  const microtasks = async () => {
    for (let steps = 0; steps < 10; steps++) await Promise.resolve();
  };
  return { turns, time, ask, act, answers, microtasks, turn: () => turns.splice(0).forEach((action) => action()) };
}

/** A queue on an engine whose slices take a millisecond each; `slices` counts those of each turn of the loop. */
function setupSlices() {
  const base = createTestPorts();
  const time = { now: base.clock.now() };
  const ports: Ports = {
    ...base,
    clock: { now: () => time.now, after: (ms, action) => base.clock.after(ms, action) },
    later: nodePorts().later,
  };
  const engine = new EmbeddedEngine({ ports });
  const slices: number[] = [];
  let inTurn = 0;
  let isWatching = false;
  const watchTurn = () => {
    if (isWatching) return;
    isWatching = true;
    setImmediate(() => {
      if (inTurn > 0) slices.push(inTurn);
      inTurn = 0;
      isWatching = false;
    });
  };
  // Reads make the engine yield too. If it resumed before this count had ended, two turns would be counted as one.
  const command = engine.command.bind(engine);
  engine.command = (...call) => {
    watchTurn();
    return command(...call);
  };
  const act = engine.act.bind(engine);
  engine.act = (...call) => {
    watchTurn();
    inTurn += 1;
    time.now += 1;
    return act(...call);
  };
  const queue = new QueueCore("q", { engine, release: () => Promise.resolve() });
  return { queue, slices, engine };
}

describe("replies of the embedded engine", () => {
  it("yield to the event loop after a few milliseconds, and keep their order", async () => {
    const { time, turns, ask, answers, microtasks, turn } = setup();
    ask("first");
    time.now += YIELD_AFTER_MS - 1;
    ask("second");
    await microtasks();
    expect(answers).toEqual(["first ok", "second ok"]);
    time.now += 1;
    ask("third");
    // Even if the clock stops or goes back, a call behind a waiting call also waits.
    time.now -= YIELD_AFTER_MS;
    ask("bad");
    ask("fifth");
    await microtasks();
    expect([answers.length, turns.length]).toEqual([2, 1]);
    turn();
    await microtasks();
    expect(answers.slice(2)).toEqual(["third ok", "bad refused", "fifth ok"]);
    ask("sixth");
    await microtasks();
    expect(answers.at(-1)).toBe("sixth ok");
  });

  it("yield after a single long command", async () => {
    const { time, turns, ask, answers, microtasks, act } = setup();
    ask("first");
    void act(() => (time.now += YIELD_AFTER_MS)).then(() => answers.push("long"));
    await microtasks();
    expect([answers, turns.length]).toEqual([["first ok"], 1]);
  });

  it("are immediate while the event loop turns, with only periodic checks", async () => {
    const { time, turns, ask, answers, microtasks, turn } = setup();
    let looks = 0;
    for (let ms = 0; ms < 100; ms++) {
      ask(String(ms));
      ask(`again ${ms}`);
      looks += turns.length;
      turn();
      await microtasks();
      expect(answers).toHaveLength(2 * (ms + 1));
      time.now += 1;
    }
    expect(looks).toBe(100 / POLL_MS);
  });

  it("yield after many commands even if no time passes", async () => {
    const { ask, answers, microtasks, turns, turn } = setup();
    for (let count = 0; count < 3 * YIELD_AFTER_REPLIES; count++) ask("more");
    await microtasks();
    expect(answers.length).toBeLessThan(3 * YIELD_AFTER_REPLIES);
    expect(turns).toHaveLength(1);
    turn();
    await microtasks();
    expect(answers).toHaveLength(3 * YIELD_AFTER_REPLIES);
  });

  it("yield after a few slices of a long operation, however often the loop turned before", async () => {
    const { queue, slices, engine } = setupSlices();
    const jobs = Array.from({ length: 250 * 24 }, () => ({ name: "quick", data: 1 }));
    for (const work of [
      () => queue.clean({ state: "pending", limit: 250 * 12 }),
      () => queue.drain(),
      () => queue.obliterate({ force: true }),
    ]) {
      await queue.addBulk(jobs);
      slices.length = 0;
      await work();
      // Each slice takes a millisecond: no more may follow one another than make a turn, and the one that passes it.
      expect(Math.max(...slices)).toBeLessThanOrEqual(POLL_MS + YIELD_AFTER_MS + 1);
      expect(slices.length).toBeGreaterThan(1);
    }
    await engine.close();
  });

  it("let a timer fire long before a fast worker has drained its backlog", async () => {
    const engine = new EmbeddedEngine({ ports: nodePorts() });
    const lease = { engine, release: () => Promise.resolve() };
    const queue = new QueueCore("q", lease);
    const jobs = 40_000;
    await queue.addBulk(Array.from({ length: jobs }, () => ({ name: "quick", data: 1 })));
    let done = 0;
    const worker = new WorkerCore("q", () => {}, lease, { concurrency: 100 });
    const all = new Promise<void>((resolve) => {
      worker.on("completed", () => {
        done += 1;
        if (done === jobs) resolve();
      });
    });
    let ticks = 0;
    const timer = setInterval(() => ticks++, 1);
    await all;
    clearInterval(timer);
    await worker.close();
    await engine.close();
    // Without a pause there would be none.
    expect(ticks).toBeGreaterThan(0);
  });
});
