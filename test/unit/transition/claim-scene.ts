/**
 * A queue without workers, whose jobs a test claims by hand.
 *
 * Jobs have labels, in lists that are separated by spaces. A label is a lane and a number: `a2` is in the lane `a`, and
 * `2` has no lane.
 */

import { turnReply } from "../../../src/features/command/turn-call.ts";
import { QueueCore } from "../../../src/features/queue/queue.ts";
import type { LimitsChange } from "../../../src/features/rate-limit/limits.ts";
import { createIdGenerator } from "../../../src/protocol/id-generator.ts";
import { LETTERS, RawQueue, type Value } from "./raw-queue.ts";

export const LEASE_MS = 60_000;
/** What a `singleton` job is added with. */
export const EXCLUSIVE = { opts: '{"exclusive":1}', laneLimit: 1 };

const ENDINGS = { complete: "c", fail: "f", delay: "d", requeue: "b", undo: "u", backOffLane: "g", backOffQueue: "l" };

export type Added = Partial<Record<keyof typeof LETTERS | "payload", Value>>;

/** Returns the labels `<lane>1` to `<lane><count>`. */
export function jobsOf(lane: string, count: number): string {
  return Array.from({ length: count }, (_, at) => `${lane}${at + 1}`).join(" ");
}

export class ClaimScene extends RawQueue {
  readonly queue = new QueueCore("q", { engine: this.engine, release: async () => {} });
  readonly #generateId = createIdGenerator({ node: 1, clock: () => this.clock.now() });
  readonly #ids = new Map<string, string>();
  readonly #labels = new Map<string, string>();
  readonly #tokens = new Map<string, number>();
  /** The worker that sends each `TURN`. */
  worker = "w";

  id(label: string): string {
    const id = this.#ids.get(label) ?? this.#generateId("JOB");
    this.#ids.set(label, id);
    this.#labels.set(id, label);
    return id;
  }

  labels(ids: readonly string[]): string {
    return ids.map((id) => this.#labels.get(id)).join(" ");
  }

  /** The ID and token of a job's latest claim. */
  leased(label: string) {
    return { id: this.id(label), token: this.#tokens.get(this.id(label)) ?? 0 };
  }

  /** The same as a list, for a run of `TURN`. */
  lease(label: string): Value[] {
    const { id, token } = this.leased(label);
    return [id, token];
  }

  lane(name: string) {
    return this.queue.lane(name);
  }

  job(label: string) {
    return this.queue.getJob(this.id(label));
  }

  state(label: string) {
    return this.queue.getState(this.id(label));
  }

  /** Adds jobs in one call, and returns those that were not stored. */
  async add(labels: string, added: Added = {}): Promise<string> {
    const list = labels.split(" ");
    const runs = list.flatMap((label) => {
      const values: Record<string, Value> = { lane: label.replace(/\d+$/, ""), ...added };
      const used = Object.entries(LETTERS).filter(([option]) => values[option]);
      const shape = used.map(([, letter]) => letter).join("");
      return [shape, 1, this.id(label), added.payload ?? "{}", ...used.map(([option]) => values[option])];
    });
    const exceptions = await this.act<unknown[]>("ADMIT", { rest: runs });
    return list.filter((_, at) => exceptions.includes(at)).join(" ");
  }

  async turn(want: number, ...runs: Value[]) {
    const reply = turnReply(await this.act("TURN", { worker: this.worker, lease_ms: LEASE_MS, want, rest: runs }));
    for (const { id, token } of reply.jobs) this.#tokens.set(id, token);
    return { ...reply, claimed: this.labels(reply.jobs.map(({ id }) => id)) };
  }

  async claim(want = 20, ...runs: Value[]): Promise<string> {
    return (await this.turn(want, ...runs)).claimed;
  }

  /** Claims one job with each call, until there is none. */
  async claimSingly(): Promise<string> {
    const label = await this.claim(1);
    return label === "" ? "" : `${label} ${await this.claimSingly()}`.trim();
  }

  async end(labels: string, ending: keyof typeof ENDINGS = "complete", ...values: Value[]): Promise<void> {
    const list = labels.split(" ");
    const rows = list.flatMap((label) => [...this.lease(label), ...values]);
    const { exceptions } = await this.turn(0, ENDINGS[ending], list.length, ...rows);
    for (const verdict of exceptions.values()) if (verdict.startsWith("EMQ")) throw new Error(verdict);
  }

  /** Suspends a claimed job at a step. */
  async sleep(label: string, ms: number): Promise<void> {
    await this.act("SSAVE", { ...this.leased(label), write: 1, rest: ["s:a", "done"] });
    await this.act("SPARK", { ...this.leased(label), version: 0, due: this.clock.now() + ms, children: 0 });
  }

  /** Lists a worker with its job names, and makes it the one that claims. */
  async register(worker: string, names: string[] | null): Promise<void> {
    this.worker = worker;
    await this.turn(0, "w", 1, 1000, 5, JSON.stringify(names));
  }

  /** The lanes that wait for a turn. */
  async ring(): Promise<string> {
    return (await this.act<Value[]>("LANES", { n: 1000 })).slice(1).join(" ");
  }
}

export async function claimScene(limits: LimitsChange = {}, labels = ""): Promise<ClaimScene> {
  const scene = new ClaimScene();
  await scene.queue.setLimits(limits);
  if (labels !== "") await scene.add(labels);
  return scene;
}
