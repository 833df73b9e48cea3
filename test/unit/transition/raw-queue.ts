/** Gives each test of a file an empty queue on the embedded engine, and calls protocol commands in their raw form. */

import { afterEach, beforeEach } from "vitest";
import { callKeys } from "../../../src/conformance/call-keys.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { idFromParts } from "../../../src/protocol/id.ts";
import type { Verb } from "../../../src/protocol/verbs.generated.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";

export type Part = string | number;

export const BASE = "emq:{q}:";
/** The server time at which each test starts. */
export const NOW = createTestPorts().clock.now();
export const NEVER = Number.MAX_SAFE_INTEGER;

const jobId = (sequence: number) => idFromParts("JOB", { ms: NOW, node: 1, sequence });
export const [A, B, C, D, E] = [jobId(1), jobId(2), jobId(3), jobId(4), jobId(5)] as const;

/** Returns ascending IDs above the named ones. */
export function manyIds(count: number): string[] {
  return Array.from({ length: count }, (_, index) => jobId(10 + index));
}

/** Turns alternating names and values into an object. */
export function recordOf(reply: unknown): Record<string, string> {
  const parts = reply as string[];
  return Object.fromEntries(parts.flatMap((name, at) => (at % 2 === 0 ? [[name, parts[at + 1] ?? ""]] : [])));
}

class RawQueue {
  ports!: ReturnType<typeof createTestPorts>;
  engine!: EmbeddedEngine;

  async act(verb: Verb, ...parts: Part[]): Promise<unknown> {
    const args = parts.map(String);
    return await this.engine.act(verb, callKeys(verb, args, { base: BASE }), args);
  }

  /** Runs a basic command on one of the queue's keys. */
  async call(command: string, key: string, ...parts: Part[]): Promise<unknown> {
    return await this.engine.command([command, BASE + key, ...parts.map(String)]);
  }

  async hash(key: string): Promise<Record<string, string>> {
    return recordOf(await this.call("HGETALL", key));
  }

  async field(id: string, name: string): Promise<unknown> {
    return await this.call("HGET", `job:${id}`, name);
  }

  async state(id: string): Promise<unknown> {
    return await this.field(id, "state");
  }

  async score(key: string, member: string): Promise<number | null> {
    const score = await this.call("ZSCORE", key, member);
    return score === null ? null : Number(score);
  }

  async members(key: string): Promise<unknown> {
    return await this.call("ZRANGE", key, 0, -1);
  }

  async list(key: string): Promise<unknown> {
    return await this.call("LRANGE", key, 0, -1);
  }

  async advance(ms: number): Promise<void> {
    await this.ports.clock.advance(ms);
  }

  /** Adds a job with the letters of `ADMIT` and their values. */
  async add(id: string, shape = "", ...values: Part[]): Promise<unknown> {
    return await this.act("ADMIT", shape, 1, id, "data", ...values);
  }

  /** Claims the next job as the worker `w1`. */
  async claim(): Promise<void> {
    await this.act("TURN", "w1", 60_000, 1);
  }

  /** Adds a job and claims it with token 1. */
  async active(id: string, shape = "", ...values: Part[]): Promise<void> {
    await this.add(id, shape, ...values);
    await this.claim();
  }

  /** Like `active`, and stores the step `a` as write 1. */
  async started(id: string, shape = "", ...values: Part[]): Promise<void> {
    await this.active(id, shape, ...values);
    await this.act("SSAVE", id, 1, 1, "s:a", "{}");
  }

  /** Fails an active job for good. */
  async kill(id: string, token = 1): Promise<unknown> {
    return await this.act("RETRY", id, token, 0, 0, "boom");
  }

  /** Runs one step of `FEDIT`, and returns its reply. */
  async edit(name: string, ...values: Part[]): Promise<unknown> {
    return ((await this.act("FEDIT", name, values.length, ...values)) as unknown[])[0];
  }

  async journal(id: string): Promise<Record<string, string>> {
    return await this.hash(`job:${id}:steps`);
  }

  /** Returns the data of a job's buffered messages, in order. */
  async mailbox(id: string): Promise<unknown[]> {
    const reply = (await this.act("SPOLL", id, 0)) as unknown[];
    return Object.values(recordOf(reply[3])).map((message) => message.split("\0")[2]);
  }

  /** Whether an action wakes a worker. */
  async wakes(action: () => Promise<unknown>): Promise<boolean> {
    await this.call("DEL", "wake");
    await action();
    return (await this.call("EXISTS", "wake")) === 1;
  }

  /** Returns what an action publishes on a channel. */
  async published(channel: string, action: () => Promise<unknown>): Promise<string[]> {
    const messages: string[] = [];
    const subscription = await this.engine.subscribe(BASE + channel, (message) => messages.push(message));
    await action();
    await this.advance(0);
    await subscription.close();
    return messages;
  }

  /** Returns the events that an action sends to a listener that wants results. */
  async events(action: () => Promise<unknown>): Promise<unknown[]> {
    await this.call("SET", "listeners", NEVER);
    return (await this.published("events", action)).map((text): unknown => JSON.parse(text));
  }
}

export function useRawQueue(): RawQueue {
  const queue = new RawQueue();
  beforeEach(() => {
    queue.ports = createTestPorts();
    queue.engine = new EmbeddedEngine({ ports: queue.ports });
  });
  afterEach(async () => await queue.engine.close());
  return queue;
}
