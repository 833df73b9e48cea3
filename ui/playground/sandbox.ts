/** An embedded engine, and the steps that take one job through it. */

import { Jobs } from "../../src/features/command/job-commands.ts";
import { bytesOf, textOf } from "../../src/protocol/bytes.ts";
import { jobKey, queueKey } from "../../src/protocol/key.ts";
import { nodePorts } from "../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../src/storage/embedded/embedded-engine.ts";

const QUEUE = "orders";
const LEASE_MS = 3_600_000;
export const SAMPLE_ID = "JOB0Nb1VTbfnu4";
export const JOB_KEY = jobKey(QUEUE, SAMPLE_ID);

export interface StoredKey {
  key: string;
  type: string;
  entries: Record<string, string>;
}

interface Step {
  label: string;
  command: string;
  note: string;
  run(jobs: Jobs, payload: string): Promise<string | number>;
}

const claim = async (jobs: Jobs) => `token ${(await jobs.claim(QUEUE, LEASE_MS))?.attempts}`;

export const STEPS: Step[] = [
  {
    label: "Enqueue",
    command: "ENQUEUE",
    note: "A new job is a hash with three fields. Its ID joins the pending set with score 0.",
    run: (jobs, payload) => jobs.enqueue(QUEUE, SAMPLE_ID, payload),
  },
  {
    label: "Claim",
    command: "CLAIM",
    note: "A worker leases the job. The attempts field goes up, and its new value is that worker's fencing token.",
    run: claim,
  },
  {
    label: "Retry",
    command: "RETRY with token 1",
    note: "The handler failed. The job records the error and moves to the schedule set, scored by its due time. The wake list alerts an idle worker.",
    run: (jobs) => jobs.retry(QUEUE, SAMPLE_ID, 1, { delayMs: 1000, maxAttempts: 3, error: "Card declined" }),
  },
  {
    label: "Promote",
    command: "RELEASE",
    note: "Promoting the job ends its backoff and returns it to the pending set.",
    run: (jobs) => jobs.release(QUEUE, SAMPLE_ID),
  },
  {
    label: "Claim again",
    command: "CLAIM",
    note: "A second worker claims the job. From now on, only token 2 is valid.",
    run: claim,
  },
  {
    label: "Use a stale token",
    command: "COMPLETE with token 1",
    note: "The first worker tries to complete the job. Its token is out of date, so no key changes.",
    run: (jobs) => jobs.complete(QUEUE, SAMPLE_ID, 1),
  },
  {
    label: "Complete",
    command: "COMPLETE with token 2",
    note: "The current token is accepted. The hash is deleted and the completed counter goes up.",
    run: (jobs) => jobs.complete(QUEUE, SAMPLE_ID, 2),
  },
];

export class Sandbox {
  readonly engine = new EmbeddedEngine({ ports: nodePorts() });
  readonly jobs = new Jobs(this.engine);

  async readField(name: string): Promise<string> {
    const value = await this.engine.command(["HGET", JOB_KEY, bytesOf(name)]);
    return typeof value === "string" ? textOf(value) : "(nil)";
  }

  async readKeys(): Promise<StoredKey[]> {
    const keys = (await this.engine.command(["KEYS", queueKey(QUEUE, "*")])) as string[];
    return await Promise.all(keys.toSorted().map((key) => this.#readKey(key)));
  }

  async #readKey(key: string): Promise<StoredKey> {
    const type = (await this.engine.command(["TYPE", key])) as string;
    const command = {
      hash: ["HGETALL", key],
      zset: ["ZRANGE", key, "0", "-1", "WITHSCORES"],
      list: ["LRANGE", key, "0", "-1"],
    }[type];
    const reply: unknown = await this.engine.command(command ?? ["GET", key]);
    const values = [reply].flat(2).map((value) => textOf(String(value)));
    const pairs =
      type === "hash" || type === "zset"
        ? values.flatMap((name, at) => (at % 2 === 0 ? [[name, values[at + 1] ?? ""] as const] : []))
        : values.entries();
    return { key, type, entries: Object.fromEntries(pairs) };
  }
}
