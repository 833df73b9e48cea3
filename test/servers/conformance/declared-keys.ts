/**
 * Checks the declared-keys rule while transitions run in-process.
 *
 * A transition may access a key that it declares. It may also access a key under a declared base if its command lists
 * the key's type in `uses` and it was given the variable part: as an argument, as a member, field name or field value
 * that it read, or as the ID in a deduplication key. Any other key could be on another cluster node or outside the
 * queue. No other test would notice, because a single server has every key.
 */

import { VERBS, type Verb } from "../../../src/protocol/verbs.generated.ts";
import type { Argument, Command, Server, Transition } from "../../../src/transition/server.ts";
import { TRANSITIONS } from "../../../src/transition/transitions.generated.ts";

/** Commands whose arguments are all keys. */
const ALL_KEYS: ReadonlySet<Command> = new Set(["DEL", "EXISTS", "UNLINK"]);

/** Commands that return set members or list items. Some interleave scores, which name no key. */
const MEMBER_READERS: ReadonlySet<Command> = new Set([
  "ZPOPMIN",
  "ZRANGE",
  "ZRANGEBYSCORE",
  "ZREVRANGE",
  "LINDEX",
  "LPOP",
  "LMOVE",
  "LRANGE",
  "SMEMBERS",
  "SSCAN",
  "HKEYS",
  "HSCAN",
]);

/** Key types whose members or fields may become part of a key. */
const MEMBER_SOURCES = [
  "pending",
  "active",
  "schedule",
  "dead",
  "completed",
  "expiry",
  "ttl",
  "deadlines",
  "awaiting",
  "g:<group>:hold",
  "g:<group>:away",
  "g:<group>:exclusive",
  "gimplicit",
  "resumed",
  "limited:<part>",
  "g:<group>:pending",
  "ring",
  "paused",
  "gactive",
  "glimit",
  "gweight",
  "rest",
  "gindex:names",
  "gindex:ages",
  "gindex:history",
  "ginherited",
  "repeat",
  "cron",
];

/** Fields of a row that may become part of a key. */
const ROW_FIELDS: ReadonlySet<string> = new Set([
  "group",
  "dedup",
  "alias",
  "pointer",
  "next",
  "follows",
  "replaces",
  "successor",
  "parent",
  "awaited_by",
]);

/** Fields of the record of a repeat that may become part of a key. */
const REPEAT_FIELDS: ReadonlySet<string> = new Set(["group", "dedup", "last"]);

/** The counters, the event streams and the parts of the indexes, which are named in the keys of all queues alike. */
const COUNT_NAMES = ["completed", "failed", "cancelled", "failed_clean_ups"];
const COMMON_NAMES = [
  ...COUNT_NAMES,
  "events",
  "changes",
  "depths",
  "names",
  "ages",
  "places",
  "checks",
  "retries",
  "withdrawn",
  "history",
  "tags",
  "untagged",
];

/** The values available to one transition that may become part of a key. */
class Watch {
  readonly #command: Verb;
  readonly #declared: ReadonlySet<string>;
  readonly #base: string | undefined;
  readonly #names: Set<string>;

  constructor(command: Verb, keys: readonly string[], args: readonly string[]) {
    const baseAt = VERBS[command].keys.findIndex(({ type }) => type === "");
    this.#command = command;
    // `GPAUSE` takes its base key as an optional last one.
    const more: readonly string[] = VERBS[command].moreKeys;
    this.#base = baseAt < 0 && more.includes("") ? keys[VERBS[command].keys.length] : keys[baseAt];
    this.#declared = new Set(keys.filter((_, at) => at !== baseAt));
    this.#names = new Set([...args, ...COMMON_NAMES]);
  }

  /** What is wrong with touching `key`, `undefined` when nothing is. */
  faultOf(key: string): string | undefined {
    if (key === this.#base) return `${this.#command} touched the base key ${key}`;
    if (this.#declared.has(key)) return undefined;
    const types = VERBS[this.#command].uses;
    if (this.#base === undefined || !key.startsWith(this.#base))
      return `${this.#command} touched the undeclared ${key}`;
    const suffix = key.slice(this.#base.length);
    const isAllowed = types.some((type) => {
      if (!type.includes("<")) return type === suffix;
      const name = nameIn(type, suffix);
      // Snapshots are numbered by the transition that takes them, and their parts are named after the job's.
      if (type === "past:job:<n>") return /^past:job:\d{16}(?::[a-z]+)?$/.test(suffix);
      // PUT numbers the jobs that have no alias.
      if (this.#command === "PUT" && /^de:%id:\d+$/.test(suffix)) return true;
      // A line's keys end with the line, or with the line and a lane.
      const [, line = "", lane = ""] = /^limited:(?:started|lanes|jobs):([^:]*:[^:]*)(?::(.*))?$/s.exec(suffix) ?? [];
      if (type === "limited:<part>" && this.#names.has(line)) return lane === "" || this.#names.has(lane);
      return name !== undefined && (this.#names.has(name) || this.#names.has(name.replace(/^%(?:of|re|nw):/, "")));
    });
    return isAllowed ? undefined : `${this.#command} touched ${key}, of which it was not given the name`;
  }

  /** Records a command's reply. */
  learn(command: Command, args: readonly Argument[], reply: unknown): void {
    const [key, ...rest] = args.map(String);
    if (this.#base === undefined || key === undefined || !key.startsWith(this.#base)) return;
    const suffix = key.slice(this.#base.length);
    // A scan step returns its cursor, then a nested list of names.
    const values = Array.isArray(reply) ? reply.flat() : [reply];
    if (MEMBER_READERS.has(command) && MEMBER_SOURCES.some((type) => fits(type, suffix))) this.#add(values);
    // An entry of the tag index ends with a job ID.
    if (/^gindex:(?:tags|untagged)$/.test(suffix)) this.#add(values.map((value) => String(value).split("\0")[1]));
    // A field of `rate` is a letter and a lane.
    if (command === "HSCAN" && suffix === "rate") this.#add(values.map((value) => String(value).slice(1)));
    if (command === "GET" && fits("de:<dedup>", suffix)) this.#add(values);
    this.#add(askNamesIn(command, suffix, values));
    const isRepeat = fits("repeat:<name>", suffix) || fits("cron:<name>", suffix);
    if (command === "HMGET" && isRepeat) this.#add(values.filter((_, at) => REPEAT_FIELDS.has(rest[at] ?? "")));
    // A list of job IDs without separators.
    if (command === "HMGET" && isRepeat) this.#add(String(values[rest.indexOf("earlier")]).match(/.{14}/g) ?? []);
    if ((command === "HMGET" || command === "HGET") && (fits("job:<id>", suffix) || fits("past:stage:<n>", suffix))) {
      this.#add(values.filter((_, at) => ROW_FIELDS.has(rest[at] ?? "")));
      // The name under which its alias finds its kept result, and its output.
      this.#add(["%rs:", "%op:"].map((prefix) => String(values[rest.indexOf("alias")]).replace(/^%id:/, prefix)));
      // The line in which it waits for a limiter.
      this.#add([/^(?:\d+ ){5}(.*)$/s.exec(String(values[rest.indexOf("limiter_wait")]))?.[1]]);
      // The scheduler that created the job.
      this.#add([/^\{"repeat":"(.*)","slot":/s.exec(String(values[rest.indexOf("opts")]))?.[1]]);
      // The lane of a job name that has a limit.
      const name = values[rest.indexOf("name")];
      if (rest.includes("name")) this.#names.add(typeof name === "string" ? `@${name}` : "@default");
    }
  }

  #add(values: readonly unknown[]): void {
    for (const value of values) if (typeof value === "string") this.#names.add(value);
  }
}

/** The key of an ask's message names its receipt, which has a job's ID and alias, or `t` or `h` and an ID. */
function askNamesIn(command: Command, suffix: string, values: readonly unknown[]): readonly unknown[] {
  if (command === "ZRANGEBYSCORE" && fits("job:<id>:sent", suffix)) return values;
  return command === "GET" && suffix.startsWith("de:%ak:") ? (/^[th]?(.{14})(.*)$/s.exec(String(values[0])) ?? []) : [];
}

/** The fixed parts of each key type. Splitting it for every command would take a tenth of a conformance run. */
const fixedParts = new Map<string, string[]>();

/** Returns the variable part of a key of this type, or `undefined` for a key of another type. */
function nameIn(type: string, suffix: string): string | undefined {
  const [before = "", after = ""] = fixedParts.getOrInsertComputed(type, () => type.split(/<[a-z]+>/));
  if (!suffix.startsWith(before) || !suffix.endsWith(after)) return undefined;
  return suffix.slice(before.length, suffix.length - after.length);
}

function fits(type: string, suffix: string): boolean {
  return type.includes("<") ? nameIn(type, suffix) !== undefined : type === suffix;
}

/** The checked transitions, and the undeclared keys that they accessed. */
export interface WatchedTransitions {
  readonly transitions: Readonly<Record<Verb, Transition>>;
  /** Every violation so far. A transition with a violation also fails. */
  readonly faults: string[];
}

/** Wraps each transition with the check. */
export function watchedTransitions(transitions: Readonly<Record<Verb, Transition>> = TRANSITIONS): WatchedTransitions {
  const faults: string[] = [];
  const watched = (name: Verb): Transition => {
    const transition = transitions[name];
    return (server, keys, args) => {
      const watch = new Watch(name, keys, args);
      const check = (touched: readonly string[]): void => {
        for (const key of touched) {
          const fault = watch.faultOf(key);
          if (fault === undefined) continue;
          faults.push(fault);
          throw new Error(fault);
        }
      };
      const call = (command: Command, ...parts: Argument[]): unknown => {
        check(touchedBy(command, parts));
        const reply = server.call(command, ...parts);
        watch.learn(command, parts, reply);
        return reply;
      };
      const increment: Server["increment"] = (key, field, amount) => {
        check([key]);
        return server.increment(key, field, amount);
      };
      const peek: Server["peek"] = (key, field) => {
        check([key]);
        return server.peek(key, field);
      };
      const discard: Server["discard"] = (key, member) => {
        check([key]);
        server.discard(key, member);
      };
      return transition({ ...server, call: call as Server["call"], increment, peek, discard }, keys, args);
    };
  };
  const table = Object.fromEntries((Object.keys(transitions) as Verb[]).map((command) => [command, watched(command)]));
  return { transitions: table as Record<Verb, Transition>, faults };
}

function touchedBy(command: Command, parts: readonly Argument[]): string[] {
  const texts = parts.map(String);
  if (ALL_KEYS.has(command)) return texts;
  if (command === "XGROUP") return texts.slice(1, 2);
  return ["COPY", "LMOVE", "RENAME"].includes(command) ? texts.slice(0, 2) : texts.slice(0, 1);
}
