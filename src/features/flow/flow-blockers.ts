/**
 * Reads the children that hold up a parent, without reading all children of a large one.
 *
 * Unfinished children have no key of their own. While they are common, a short scan of the parent's list finds enough.
 * The last few are looked for at the heads of their queues. Only if they are not there, for example in lanes or behind
 * other work, is every ID read, up to the limit of 10,000 children. A caller that polls avoids repeating that scan by
 * passing {@link KnownBlockers}.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { bytesReply, listOf, numberReply, pairsOf } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { type Child, childOf, openChildren, readChildStates } from "./flow-children.ts";
import type { JobPlace } from "./job-place.ts";

/** A parent with at most this many children is read whole. Also the size of a scan's pages. */
const PAGE = 200;

/** Checking one child with commands of its own costs about as much as downloading this many IDs. */
const IDS_PER_CHECK = 30;

/** How many jobs of other flows a search passes in one set, and how many queues it visits. */
const OTHER_JOBS_MAX = 50;
const QUEUES_MAX = 3;

/** How many children are read to learn their queues. */
const QUEUE_SAMPLE = 20;

const RANKS = { failed: 0, open: 1, ignored: 2, forgotten: 2, done: 3 };
const END_KEYS = { failed: "failed", ignored: "unsuccessful", done: "processed" } as const;
const NO_END = { done: undefined, failed: undefined, ignored: undefined };

interface Limits {
  /** The most children that have not completed. */
  readonly blockers: number;
  readonly completed: number;
  readonly known?: KnownBlockers;
}

/** The most scans that {@link KnownBlockers} remembers. */
const SCANS_MAX = 1000;

/** The unfinished children that recent scans found. They are checked again before each use. */
export class KnownBlockers {
  readonly #scans = new Map<string, readonly Bytes[]>();

  get(key: string): readonly Bytes[] {
    return this.#scans.get(key) ?? [];
  }

  set(key: string, ids: readonly Bytes[]): void {
    this.#scans.delete(key);
    const [oldest = ""] = this.#scans.set(key, ids).keys();
    if (this.#scans.size > SCANS_MAX) this.#scans.delete(oldest);
  }
}

/**
 * Reads some children, without results: failed ones, then unfinished ones, then the rest. A large parent's forgotten
 * children are left out. The counts cover all.
 */
export async function readBlockersFirst(
  engine: Engine,
  parent: JobPlace,
  limits: Limits,
): Promise<{ children: Child[]; total: number; completed: number }> {
  const record = new ParentRecord(engine, parent);
  const listed = await record.size("children");
  const isSmall = listed <= PAGE;
  const [completed, found] = await Promise.all([
    isSmall ? undefined : record.size(END_KEYS.done),
    isSmall ? readChildStates(engine, parent.queueName, parent.id) : record.sample(listed, limits),
  ]);
  found.sort((a, b) => RANKS[a.state] - RANKS[b.state] || (a.id < b.id ? -1 : 1));
  const done = found.filter(({ state }) => state === "done");
  const blockers = found.slice(0, Math.min(limits.blockers, found.length - done.length));
  return {
    children: [...blockers, ...done.slice(0, limits.completed)],
    total: isSmall ? found.length : listed,
    completed: completed ?? done.length,
  };
}

/** Reads up to `most` open children, sorted by ID. Those of a large parent need not be its first. */
export async function readOpenChildren(engine: Engine, parent: JobPlace, most: number): Promise<Child[]> {
  const record = new ParentRecord(engine, parent);
  const listed = await record.size("children");
  const sampled = listed <= PAGE ? undefined : await record.unfinished(listed, { blockers: most }).catch(ifDenied);
  const found = sampled ?? (await readChildStates(engine, parent.queueName, parent.id));
  return found
    .filter(({ state }) => state === "open")
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .slice(0, most);
}

/** Looks for `wanted` open children at the heads of their queues, and returns those that it finds. */
export async function findOpenChildren(engine: Engine, parent: JobPlace, wanted: number): Promise<Child[]> {
  return (await new ParentRecord(engine, parent).withoutScan([], wanted).catch(ifDenied)) ?? [];
}

/** Ignores a denied read. A worker's ACL has no `HSCAN`, and any ACL may exclude a child's queue. */
function ifDenied(error: unknown): undefined {
  if (isEchoMQError(error, "permission")) return undefined;
  throw error;
}

class ParentRecord {
  readonly #engine: Engine;
  readonly #queue: string;
  readonly #id: string;
  readonly #row: Bytes;

  constructor(engine: Engine, { id, queueName }: JobPlace) {
    this.#engine = engine;
    this.#queue = queueName;
    this.#id = id;
    this.#row = new QueueKeys(queueName).row(id);
  }

  async size(suffix: string): Promise<number> {
    return numberReply(await this.#read("HLEN", suffix));
  }

  async sample(total: number, limits: Limits): Promise<Child[]> {
    const groups = await Promise.all([
      this.#ended("failed", limits.blockers),
      this.unfinished(total, limits),
      this.#ended("ignored", limits.blockers),
      this.#ended("done", limits.completed),
    ]);
    // A child that finishes meanwhile can be in two groups.
    return [...new Map(groups.flat().map((child) => [child.id, child])).values()];
  }

  async #ended(end: keyof typeof END_KEYS, most: number): Promise<Child[]> {
    const values: [Bytes, Bytes][] = [];
    for await (const page of most === 0 ? [] : this.#pages(END_KEYS[end], most)) {
      if (values.push(...page) >= most) break;
    }
    if (values.length === 0) return [];
    const entries = listOf(await this.#read("HMGET", "children", ...values.map(([id]) => id)));
    return values.map(([id, value], at) => ({
      ...childOf(this.#queue, id, bytesReply(entries[at] ?? ""), { ...NO_END, [end]: value }),
      result: undefined,
    }));
  }

  async unfinished(total: number, { blockers, known }: Omit<Limits, "completed">): Promise<Child[]> {
    const [blocking, failed = 0, ...others] = await Promise.all([
      openChildren(this.#engine, this.#queue, this.#id),
      ...Object.values(END_KEYS).map((suffix) => this.size(suffix)),
    ]);
    // Failed children still count as blocking, and forgotten ones are under no outcome.
    const count = Math.min(blocking, total - others.reduce((sum, size) => sum + size, 0)) - failed;
    const ended = total - count;
    const wanted = Math.min(count, blockers);
    if (wanted <= 0) return [];
    const expectedChecks = Math.ceil((wanted * total) / count);
    const isRare = expectedChecks * IDS_PER_CHECK >= ended;
    const scan = `${blockers}:${this.#row}`;
    const remaining = isRare ? await this.withoutScan(known?.get(scan) ?? [], wanted) : [];
    if (remaining.length >= wanted) return remaining;
    const endedIds = isRare ? await this.#endedIds() : undefined;
    const children: Child[] = [];
    for await (const page of this.#pages("children", Math.min(PAGE, expectedChecks))) {
      const hasEnded = await Promise.all(page.map(async ([id]) => endedIds?.has(id) ?? (await this.#hasEnded(id))));
      const open = page.flatMap(([id, entry], at) => (hasEnded[at] ? [] : this.#ifOpen(id, entry)));
      if (children.push(...open) >= wanted) break;
    }
    if (isRare)
      known?.set(
        scan,
        children.slice(0, blockers).map(({ id }) => id),
      );
    return children;
  }

  /** Returns the unfinished children among `knownIds` and the first jobs of the children's queues. */
  async withoutScan(knownIds: readonly Bytes[], wanted: number): Promise<Child[]> {
    const found = new Map<string, Child>();
    const add = async (ids: readonly Bytes[]): Promise<boolean> => {
      for (const child of await this.#unfinishedAmong(ids.filter((id) => !found.has(id)))) found.set(child.id, child);
      return found.size >= wanted;
    };
    if (!(await add(knownIds))) {
      for await (const ids of this.#queueHeads(wanted + OTHER_JOBS_MAX)) if (await add(ids)) break;
    }
    return [...found.values()];
  }

  /** Yields the first IDs of each set in which a child can wait or run. It skips a queue that it may not read. */
  async *#queueHeads(count: number): AsyncGenerator<Bytes[]> {
    const [, sample = []] = listOf(await this.#read("HSCAN", "children", "0", "COUNT", String(QUEUE_SAMPLE)));
    const names = new Set([...pairsOf(sample)].map(([id, entry]) => childOf(this.#queue, id, entry, NO_END).queueName));
    for (const name of [...names].slice(0, QUEUES_MAX)) {
      const { active, pending, schedule, awaiting } = new QueueKeys(name);
      for (const key of [active, pending, schedule, awaiting]) {
        const ids = await this.#engine.command(["ZRANGE", key, "0", String(count - 1)]).catch(ifDenied);
        if (ids === undefined) break;
        yield listOf(ids).map(bytesReply);
      }
    }
  }

  async #unfinishedAmong(ids: readonly Bytes[]): Promise<Child[]> {
    if (ids.length === 0) return [];
    const entries = listOf(await this.#read("HMGET", "children", ...ids));
    const children = ids.flatMap((id, at) => {
      const entry = entries[at];
      return typeof entry === "string" ? this.#ifOpen(id, entry) : [];
    });
    const hasEnded = await Promise.all(children.map(({ id }) => this.#hasEnded(id)));
    return children.filter((_, at) => !hasEnded[at]);
  }

  /** Decodes the entry of a child without an outcome, unless it is forgotten. */
  #ifOpen(id: Bytes, entry: Bytes): Child[] {
    return [childOf(this.#queue, id, entry, NO_END)].filter(({ state }) => state === "open");
  }

  async #endedIds(): Promise<Set<Bytes>> {
    const lists = await Promise.all(Object.values(END_KEYS).map((suffix) => this.#read("HKEYS", suffix)));
    return new Set(lists.flatMap((ids) => listOf(ids).map(bytesReply)));
  }

  async #hasEnded(id: Bytes): Promise<boolean> {
    const found = await Promise.all(Object.values(END_KEYS).map((suffix) => this.#read("HEXISTS", suffix, id)));
    return found.some((reply) => numberReply(reply) === 1);
  }

  async *#pages(suffix: string, size: number): AsyncGenerator<[Bytes, Bytes][]> {
    let cursor = "0";
    do {
      const [next = "0", pairs = []] = listOf(await this.#read("HSCAN", suffix, cursor, "COUNT", String(size)));
      cursor = bytesReply(next);
      yield [...pairsOf(pairs)];
    } while (cursor !== "0");
  }

  #read(command: string, suffix: string, ...args: Bytes[]) {
    return this.#engine.command([command, `${this.#row}:${suffix}`, ...args]);
  }
}
