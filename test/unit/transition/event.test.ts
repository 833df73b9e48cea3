/** Events cost a transition nothing without listeners, and otherwise a bounded number of bounded messages. */

import { describe, expect, it } from "vitest";
import type { Settlement } from "../../../src/features/command/turn-call.ts";
import { type Call, countedEngine } from "./counted-engine.ts";

const LISTENERS = "emq:{q}:listeners";
const TURN = { worker: "w", leaseMs: 60_000, want: 128 };

const published = (calls: readonly Call[]) =>
  calls.filter(({ command }) => command === "PUBLISH").map(({ parts }) => String(parts[1]));

describe("a command on a queue without listeners", () => {
  it("checks for listeners within a read that it makes anyway", async () => {
    const { jobs, rows, take } = countedEngine();
    const batch = rows(128);
    const settlements: Settlement[] = batch.map(({ id }) => ({ op: "c", id, token: 1 }));
    await jobs.admit("q", batch);
    const admitted = take();
    await jobs.turn("q", TURN);
    await jobs.turn("q", { ...TURN, settlements });
    const turned = take();
    for (const [calls, acts] of [
      [admitted, 1],
      [turned, 2],
    ] as const) {
      const requested = calls.filter(({ parts }) => parts.includes(LISTENERS));
      expect(requested.map(({ command }) => command)).toEqual(Array.from({ length: acts }, () => "EXISTS"));
      expect(requested.every(({ parts }) => parts.some((key) => key !== LISTENERS))).toBe(true);
      expect(published(calls)).toEqual([]);
    }
  });

  it("does not read the subscribers in a queue with settings and lanes", async () => {
    const { engine, jobs, rows, take } = countedEngine();
    await engine.command(["HSET", "emq:{q}:meta", "keep_n", "5"]);
    await jobs.admit(
      "q",
      rows(10).map((row, at) => ({ ...row, lane: `lane-${at % 3}` })),
    );
    take();
    await jobs.turn("q", TURN);
    const calls = take();
    const requested = calls.filter(({ parts }) => parts.includes(LISTENERS));
    expect(requested.map(({ command }) => command)).toEqual(["EXISTS"]);
    expect(published(calls)).toEqual([]);
  });
});

describe("a command on a queue with listeners", () => {
  it("publishes one message per added, claimed or completed job, and one for the command", async () => {
    const { engine, jobs, rows, take } = countedEngine();
    await engine.command(["SET", LISTENERS, "0"]);
    const batch = rows(1000);
    await jobs.admit("q", batch);
    expect(published(take()).length).toBe(1000);
    await jobs.turn("q", { ...TURN, want: 1000 });
    // The last one reports that the queue is drained.
    expect(published(take()).length).toBe(1001);
    const settlements: Settlement[] = batch.map(({ id }) => ({ op: "c", id, token: 1 }));
    await jobs.turn("q", { ...TURN, want: 0, settlements });
    expect(published(take()).length).toBe(1000);
  });

  it("publishes at most three size-limited messages per job, whatever its text", async () => {
    const { engine, jobs, rows, take } = countedEngine();
    await engine.command(["SET", LISTENERS, "9007199254740991"]);
    const batch = rows(10);
    await jobs.admit("q", batch);
    await jobs.turn("q", TURN);
    take();
    const error = "\u0000".repeat(200_000);
    const settlements: Settlement[] = batch.map(({ id }) => ({
      op: "f",
      id,
      token: 1,
      delayMs: 1,
      maxAttempts: 1,
      error,
    }));
    await jobs.turn("q", { ...TURN, want: 0, settlements });
    const messages = published(take());
    expect(messages.length).toBe(20);
    // A control character takes six bytes in JSON.
    expect(Math.max(...messages.map((message) => message.length))).toBeLessThan(6 * 1024 + 200);
  });

  it("keeps the events of 1,000 jobs with 100 KB results within 10 MB, with or without results", {
    tags: "slow",
  }, async () => {
    for (const until of ["0", "9007199254740991"]) {
      const { engine, jobs, rows, take } = countedEngine();
      await engine.command(["SET", LISTENERS, until]);
      const batch = rows(1000);
      await jobs.admit("q", batch);
      await jobs.turn("q", { ...TURN, want: 1000 });
      const result = `"${"r".repeat(100_000)}"`;
      for (let at = 0; at < batch.length; at += 100) {
        const part = batch.slice(at, at + 100);
        const settlements: Settlement[] = part.map(({ id }) => ({ op: "r", id, token: 1, result }));
        await jobs.turn("q", { ...TURN, want: 0, settlements });
      }
      const bytes = published(take()).reduce((sum, message) => sum + message.length, 0);
      expect(bytes).toBeGreaterThan(100_000);
      expect(bytes).toBeLessThan(10_000_000);
    }
  });
});
