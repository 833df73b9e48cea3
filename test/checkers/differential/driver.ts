/**
 * Runs one random sequence of transitions on two engines, and compares every reply, message and key of the queue.
 *
 * Both sides read the same clock (see `script-server.ts`), so they must match exactly. Keys are compared periodically.
 * After a mismatch, the run is repeated from its seed with a comparison after every step, to find the first that
 * differs.
 */

import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { callKeys } from "../../../conformance/call-keys.ts";
import type { Engine, Reply, Subscription } from "../../../src/core/engine/engine.ts";
import { errorPrefix } from "../../../src/core/engine/rejection.ts";
import { dumpQueue, type KeyDump } from "../../../src/integrations/testing/dump.ts";
import { checkInvariants, violationText } from "../../../src/integrations/testing/invariants.ts";
import { createRandom, createTestPorts, type TestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { isEchoMQError } from "../../../src/protocol/errors.ts";
import type { Verb } from "../../../src/protocol/verbs.generated.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { watchedTransitions } from "../../servers/conformance/declared-keys.ts";
import { BatchSource } from "./batch-source.ts";
import { CommandSource, type Step } from "./command-source.ts";
import type { ClockedEngine } from "./script-server.ts";

const QUEUE = "twin";
const CHANNELS = [`emq:{${QUEUE}}:events`, `emq:{${QUEUE}}:results`, `emq:{${QUEUE}}:control`];

/** When a run's clock starts. It is in 2060, so that no key expires by the server's real clock. */
export const START_AT = 2_840_140_800_000;

/** Steps that a report shows before the one that differed. */
const HISTORY = 12;

/** Longest wait for a message of the server, in ms. */
const MESSAGE_MS_MAX = 5000;

/** The server side of a run. */
export interface ServerSide {
  readonly server: ClockedEngine;
  /** Subscribes to the same server's channels. */
  readonly listener: Engine;
}

export interface RunOptions {
  readonly seed: number;
  readonly steps: number;
  /** `clean` runs keep every invariant, which is checked; `foreign` runs break them on purpose. */
  readonly mode: "clean" | "foreign";
  /** The share of steps that are `PUT`, `EDIT` or `CYCLE`. Default 0. */
  readonly batchShare?: number;
  /** Whether jobs write output and are watched. Default false. */
  readonly hasOutput?: boolean;
  /** Steps between two comparisons of all keys; default 25. */
  readonly checkEvery?: number;
}

/** Batches alone, which mostly take their fast paths, and mixed with all other commands. */
export const BATCH_RUNS: readonly RunOptions[] = [
  { seed: 1, steps: 1500, mode: "clean", batchShare: 1 },
  { seed: 2, steps: 1500, mode: "clean", batchShare: 0.5 },
  { seed: 3, steps: 1500, mode: "foreign", batchShare: 0.5 },
];

/** Jobs with output and watchers, among all other commands. */
export const OUTPUT_RUNS: readonly RunOptions[] = [
  { seed: 4, steps: 1500, mode: "clean", hasOutput: true },
  { seed: 5, steps: 1000, mode: "foreign", hasOutput: true },
];

/** What differed, and where. */
export class Divergence {
  readonly step: number;
  readonly what: string;
  readonly history: readonly string[];

  constructor(step: number, what: string, history: readonly string[]) {
    this.step = step;
    this.what = what;
    this.history = history;
  }

  /** A report with the steps to reproduce it. */
  text({ seed, mode }: RunOptions): string {
    return `seed ${seed} (${mode}), step ${this.step}: ${this.what}\n${this.history.join("\n")}`;
  }
}

/** Plays a run; resolves to the report of the first difference, `undefined` when there is none. */
export async function play(side: ServerSide, options: RunOptions): Promise<string | undefined> {
  const found = await new Run(side, options).play();
  if (found === undefined) return undefined;
  const again = { ...options, steps: found.step + 1, checkEvery: 1 };
  // The repeated run ends where the first one did, at the latest.
  return ((await new Run(side, again).play()) ?? found).text(options);
}

/** One run on a fresh pair of engines. */
class Run {
  readonly #side: ServerSide;
  readonly #options: RunOptions;
  readonly #ports: TestPorts;
  readonly #embedded: EmbeddedEngine;
  readonly #faults: readonly string[];
  readonly #source: CommandSource;
  readonly #history: string[] = [];
  readonly #received = { embedded: [] as string[], server: [] as string[] };
  #ttlDifference: string | undefined;
  /** The time to live that the driver has last removed from the halts, which an invariant requires. */
  #haltsTtl: readonly [key: string, ms: number] | undefined;

  constructor(side: ServerSide, options: RunOptions) {
    const { transitions, faults } = watchedTransitions();
    const random = createRandom(options.seed);
    this.#side = side;
    this.#options = options;
    this.#ports = createTestPorts({ seed: options.seed, now: START_AT });
    this.#embedded = new EmbeddedEngine({ ports: this.#ports, transitions });
    this.#faults = faults;
    const isForeign = options.mode === "foreign";
    const source = {
      queue: QUEUE,
      random,
      now: this.#ports.clock.now(),
      isForeign,
      hasOutput: options.hasOutput === true,
      movesJobs: true,
    };
    this.#source = options.batchShare ? new BatchSource(source, options.batchShare) : new CommandSource(source);
  }

  async play(): Promise<Divergence | undefined> {
    const { steps, checkEvery = 25 } = this.#options;
    await this.#side.server.command(["FLUSHALL"]);
    await this.#side.server.setClock(this.#ports.clock.now());
    const subscriptions: Subscription[] = [];
    const watched = this.#options.hasOutput === true ? this.#source.ids : [];
    for (const channel of [...CHANNELS, ...watched.map((id) => `emq:{${QUEUE}}:watch:${id}`)]) {
      subscriptions.push(
        await this.#embedded.subscribe(channel, (message) => this.#received.embedded.push(message)),
        await this.#side.listener.subscribe(channel, (message) => this.#received.server.push(message)),
      );
    }
    try {
      for (const step of this.#source.preparation()) await this.#both(step);
      for (let at = 0; at < steps; at++) {
        const isCheck = (at + 1) % checkEvery === 0 || at === steps - 1;
        const what = (await this.#take(this.#source.next())) ?? (isCheck ? await this.#compare() : undefined);
        if (what !== undefined) return new Divergence(at, what, this.#history);
      }
      return undefined;
    } finally {
      for (const subscription of subscriptions) await subscription.close();
      await this.#embedded.close();
    }
  }

  /** Runs one step on both sides, and returns any difference between the replies. */
  async #take(step: Step): Promise<string | undefined> {
    const [embedded, server] = await this.#both(step);
    this.#history.push(`${JSON.stringify(step).slice(0, 500)} -> ${JSON.stringify(embedded).slice(0, 300)}`);
    if (this.#history.length > HISTORY) this.#history.shift();
    if (this.#faults.length > 0) return this.#faults.join("; ");
    if (!isDeepStrictEqual(embedded, server)) {
      return `answers differ\n  embedded ${JSON.stringify(embedded)}\n  server   ${JSON.stringify(server)}`;
    }
    if (this.#ttlDifference !== undefined) return this.#ttlDifference;
    if (isRejected(embedded)) return undefined;
    this.#source.learn(step, embedded);
    if (step.kind !== "act" || step.command !== "GDEFAULTS" || this.#options.mode !== "clean") return undefined;
    // A client that follows the protocol reviews the lanes after it changes their defaults.
    return (await this.#take(review("limits"))) ?? (await this.#take(review("rates")));
  }

  async #both(step: Step): Promise<[CommandReply, CommandReply]> {
    const { server } = this.#side;
    switch (step.kind) {
      case "clock":
        this.#ports.clock.shift(step.ms);
        await server.setClock(this.#ports.clock.now());
        return [null, null];
      case "command":
        return await Promise.all([replyOf(this.#embedded.command(step.parts)), replyOf(server.command(step.parts))]);
      case "act":
        return await this.#act(step);
    }
  }

  /** Runs a transition. Each short time to live that it sets must be equal on both sides, and is then removed. */
  async #act({ command, keys, args }: Step & { kind: "act" }): Promise<[CommandReply, CommandReply]> {
    const comparable = (call: Promise<Reply>) => replyOf(call.then((reply) => orderless(command, reply)));
    const [embedded, { reply, removedTtls }] = await Promise.all([
      comparable(this.#embedded.act(command, keys, args)),
      this.#side.server.actWithoutShortTtls(command, keys, args),
    ]);
    for (const [key, serverMs] of removedTtls) {
      const ms = Number(await this.#embedded.command(["PTTL", key]));
      if (ms !== serverMs) this.#ttlDifference ??= `times to live differ\n${key}: embedded ${ms}, server ${serverMs}`;
      await this.#embedded.command(["PERSIST", key]);
      if (key.endsWith("}:halts")) this.#haltsTtl = [key, ms];
    }
    return [embedded, await comparable(reply instanceof Error ? Promise.reject(reply) : Promise.resolve(reply))];
  }

  /** Compares keys and messages, and checks the invariants of a clean run. */
  async #compare(): Promise<string | undefined> {
    const [embedded, server] = await Promise.all([
      dumpQueue(this.#embedded, QUEUE),
      dumpQueue(this.#side.server, QUEUE),
    ]);
    const different = differenceOf(embedded, server);
    if (different !== undefined) return different;
    if (this.#options.mode === "clean") {
      const [halts, ms] = this.#haltsTtl ?? [];
      if (halts !== undefined) await this.#embedded.command(["PEXPIRE", halts, String(ms)]);
      const violations = await checkInvariants(this.#embedded, QUEUE);
      if (halts !== undefined) await this.#embedded.command(["PERSIST", halts]);
      if (violations.length > 0) return `an invariant is broken\n${violationText(violations)}`;
    }
    return await this.#compareMessages();
  }

  async #compareMessages(): Promise<string | undefined> {
    const { embedded, server } = this.#received;
    await this.#ports.clock.settle();
    const end = performance.now() + MESSAGE_MS_MAX;
    while (server.length < embedded.length && performance.now() < end) await pause(1);
    if (isDeepStrictEqual(embedded, server)) return undefined;
    return `messages differ\n  embedded ${JSON.stringify(embedded)}\n  server   ${JSON.stringify(server)}`;
  }
}

function review(what: "limits" | "rates"): Step {
  const args = [what, "0"];
  return { kind: "act", command: "GREVIEW", keys: callKeys("GREVIEW", args, { base: `emq:{${QUEUE}}:` }), args };
}

/** A reply, or an error's text. */
export type CommandReply = Reply | { readonly refused: string };

/** The reply with its field names sorted, because hashes have no defined order. */
export function orderless(command: Verb, reply: Reply): Reply {
  // The rest of a rate limit is a key's time to live, which follows the server's real clock.
  if (command === "CYCLE") return (reply as readonly Reply[]).map((part, at) => (at === 3 ? 0 : part));
  if (command === "PARK") return sortedPairs(reply);
  if (command === "SHOW")
    return (reply as readonly (readonly Reply[])[]).map(([score = null, ...record]) => [score, sortedPairs(record)]);
  if (command === "SREAD") return withSortedJournal(reply);
  if (command === "OOPEN") return mapItem(reply, 3, sortedItems);
  if (command === "OWATCH") return mapItem(reply, 4, sortedItems);
  if (command === "TURN") return mapItem(reply, 7, withSortedJournal);
  if (command === "EXPLAIN") return mapItem(reply, 2, shortestScore);
  if (command !== "EXAMINE") return reply;
  const [now = null, lane = null, dedup = null, jobs] = reply as readonly Reply[];
  const exact = (scores: Reply) => (scores as readonly Reply[]).map(shortestScore);
  const sorted = (jobs as readonly (readonly Reply[])[]).map((job) =>
    job.map((part, at) => (at === 1 ? [...(part as readonly string[])].sort() : at === 2 ? exact(part) : part)),
  );
  return [now, lane, dedup, sorted];
}

/** Valkey sometimes prints a fractional score with more digits than it needs. The number is the same. */
function shortestScore(score: Reply): Reply {
  return score && String(Number(score));
}

function mapItem(reply: Reply, index: number, change: (item: Reply) => Reply): Reply {
  return Array.isArray(reply)
    ? (reply as readonly Reply[]).map((item, at) => (at === index ? change(item) : item))
    : reply;
}

function sortedItems(list: Reply): Reply {
  return (list as readonly string[]).toSorted();
}

function withSortedJournal(read: Reply): Reply {
  return mapItem(read, 3, sortedPairs);
}

/** Sorts a flat list of fields and values, and keeps each value with its field. */
function sortedPairs(flat: Reply): Reply {
  if (!Array.isArray(flat)) return flat;
  const parts = flat as readonly string[];
  const pairs = parts.flatMap((field, at) => (at % 2 === 0 ? [[field, parts[at + 1] ?? ""] as const] : []));
  return pairs.sort(([one], [other]) => (one < other ? -1 : 1)).flat();
}

export function isRejected(reply: CommandReply): reply is { readonly refused: string } {
  return typeof reply === "object" && reply !== null && "refused" in reply;
}

/** EchoMQ's errors are compared in full, and the server's by their first word. */
export async function replyOf(reply: Promise<Reply>): Promise<CommandReply> {
  try {
    return await reply;
  } catch (error) {
    if (!isEchoMQError(error)) throw error;
    const isOwn = error.code === "internal" || error.message.startsWith("EMQ") || error.message.includes("EMQ.");
    return { refused: isOwn ? error.message : errorPrefix(error.message) };
  }
}

/** The first keys that differ. */
function differenceOf(embedded: readonly KeyDump[], server: readonly KeyDump[]): string | undefined {
  if (isDeepStrictEqual(embedded, server)) return undefined;
  const left = new Map(embedded.map((dump) => [dump.suffix, dump]));
  const right = new Map(server.map((dump) => [dump.suffix, dump]));
  const suffixes = [...new Set([...left.keys(), ...right.keys()])].sort();
  const lines = suffixes
    .filter((suffix) => !isDeepStrictEqual(left.get(suffix), right.get(suffix)))
    .slice(0, 5)
    .map((suffix) => {
      const texts = [left, right].map((side) => JSON.stringify(side.get(suffix) ?? "absent").slice(0, 600));
      return `${suffix}\n  embedded ${texts[0]}\n  server   ${texts[1]}`;
    });
  return `keys differ\n${lines.join("\n")}`;
}
