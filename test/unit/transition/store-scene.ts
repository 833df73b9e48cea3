/** A raw queue for tests that read what is stored: flows, journals, mailboxes and schedulers. */

import { afterEach } from "vitest";
import { RawQueue, type Value } from "./raw-queue.ts";

/** Turns alternating names and values into an object. */
export function recordOf(reply: unknown): Record<string, string> {
  const parts = reply as string[];
  return Object.fromEntries(parts.flatMap((name, at) => (at % 2 === 0 ? [[name, parts[at + 1] ?? ""]] : [])));
}

class StoreScene extends RawQueue {
  async hash(key: string): Promise<Record<string, string>> {
    return recordOf(await this.command("HGETALL", key));
  }

  async state(id: string): Promise<unknown> {
    return await this.field(id, "state");
  }

  async score(key: string, member: string): Promise<number | null> {
    const score = await this.command("ZSCORE", key, member);
    return score === null ? null : Number(score);
  }

  async members(key: string): Promise<unknown> {
    return await this.command("ZRANGE", key, 0, -1);
  }

  async list(key: string): Promise<unknown> {
    return await this.command("LRANGE", key, 0, -1);
  }

  /** Adds a job with the letters of `ADMIT` and their values. */
  async add(id: string, shape = "", ...values: Value[]): Promise<unknown> {
    return await this.act("ADMIT", { rest: [shape, 1, id, "data", ...values] });
  }

  /** Claims the next job as the worker `w1`. */
  async claim(): Promise<void> {
    await this.act("TURN", { worker: "w1", lease_ms: 60_000, want: 1 });
  }

  /** Adds a job and claims it with token 1. */
  async active(id: string, shape = "", ...values: Value[]): Promise<void> {
    await this.add(id, shape, ...values);
    await this.claim();
  }

  /** Like `active`, and stores the step `a` as write 1. */
  async started(id: string, shape = "", ...values: Value[]): Promise<void> {
    await this.active(id, shape, ...values);
    await this.act("SSAVE", { id, token: 1, write: 1, rest: ["s:a", "{}"] });
  }

  /** Fails an active job for good. */
  async kill(id: string, token = 1): Promise<unknown> {
    return await this.act("RETRY", { id, token, delay_ms: 0, max_attempts: 0, error: "boom" });
  }

  /** Runs one step of `FEDIT`, and returns its reply. */
  async edit(name: string, ...values: Value[]): Promise<unknown> {
    return (await this.act<unknown[]>("FEDIT", { rest: [name, values.length, ...values] }))[0];
  }

  async journal(id: string): Promise<Record<string, string>> {
    return await this.hash(`job:${id}:steps`);
  }

  /** Returns the data of a job's buffered messages, in order. */
  async mailbox(id: string): Promise<unknown[]> {
    const reply = await this.act<unknown[]>("SPOLL", { id, seen: 0 });
    return Object.values(recordOf(reply[3])).map((message) => message.split("\0")[2]);
  }
}

/** Gives each test of a file an empty queue. */
export function useStoreScene(): StoreScene {
  const queue = new StoreScene();
  afterEach(async () => {
    await queue.engine.close();
    queue.reset();
  });
  return queue;
}
