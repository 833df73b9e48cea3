/** Reads the items of a bulk call from any iterable. It reads them all first, so that a bad one stores nothing. */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { unlessAborted } from "./abort.ts";
import { watchChanges } from "./change-watch.ts";
import type { SignalLike } from "./signal.ts";

/** The items of a bulk call: an array, a set, a generator, a stream or any other iterable. */
export type BulkItems<Item> = Iterable<Item> | AsyncIterable<Item>;

/** What one call accepts. */
export interface ItemRules {
  /** The call's name. */
  readonly owner: string;
  /** What its items are, in the plural. */
  readonly noun: string;
  /** Ends the reading of an endless iterable. The call checks the length of an array by itself. */
  readonly max: number;
  readonly signal?: SignalLike | undefined;
}

/** A second call with one of these would find it empty, and report success. A retry would then lose every item. */
const usedUp = new WeakSet<object>();

/** Items are encoded only at the end, so a generator that fills one object again would store its last row each time. */
class ItemList<Item> {
  readonly #rules: ItemRules;
  readonly #items: Item[] = [];
  #hasFirstChanged: (() => boolean) | undefined;

  constructor(rules: ItemRules) {
    this.#rules = rules;
  }

  append(item: Item): void {
    this.#rules.signal?.throwIfAborted();
    assertCount(this.#items.push(item), this.#rules);
    this.#hasFirstChanged ??= watchChanges(item);
  }

  finish(): Item[] {
    if (this.#hasFirstChanged?.() !== true) return this.#items;
    const problem = `${this.#rules.owner} got an iterable that changed an item after yielding it, so nothing was stored`;
    throw new EchoMQError("invalid_option", `${problem}. Yield new objects each time.`);
  }
}

/**
 * Returns a promise only for an async iterable, so that any other call keeps its place among the caller's adds. It
 * returns an array as it is.
 *
 * @throws EchoMQError `invalid_option`; what the iterable throws; the signal's reason.
 */
export function readItems<Item>(items: BulkItems<Item>, rules: ItemRules): readonly Item[] | Promise<readonly Item[]> {
  if (!isAsyncItems(items)) return readSyncItems(items, rules);
  useUp(items, rules);
  return unlessAborted(readAsyncItems(items, rules), rules.signal);
}

/** Whether only `for await` can read them. */
export function isAsyncItems<Item>(items: BulkItems<Item>): items is AsyncIterable<Item> {
  return hasProperty(items, Symbol.asyncIterator) && !hasProperty(items, Symbol.iterator);
}

/** {@link readItems} for a call that cannot wait. */
export function readSyncItems<Item>(items: Iterable<Item>, rules: ItemRules): readonly Item[] {
  if (Array.isArray(items)) return items as readonly Item[];
  if (!hasProperty(items, Symbol.iterator)) {
    const message = `${rules.owner} takes an array or another iterable of ${rules.noun}, not ${quote(items)}`;
    throw new EchoMQError("invalid_option", message);
  }
  if (hasProperty(items, "next")) useUp(items, rules);
  const list = new ItemList<Item>(rules);
  for (const item of items) list.append(item);
  return list.finish();
}

async function readAsyncItems<Item>(items: AsyncIterable<Item>, rules: ItemRules): Promise<Item[]> {
  const list = new ItemList<Item>(rules);
  for await (const item of items) list.append(item);
  return list.finish();
}

/** Throws `invalid_option` for too many items. */
export function assertCount(count: number, { owner, noun, max }: ItemRules): void {
  if (count <= max) return;
  const message = `${owner} takes at most ${max} ${noun} at once, so nothing was stored: pass fewer`;
  throw new EchoMQError("invalid_option", message, { details: { max } });
}

function useUp(items: object, { owner }: ItemRules): void {
  if (usedUp.has(items)) {
    const advice = "Create a new one, or keep the items in an array.";
    throw new EchoMQError("invalid_option", `${owner} got an iterator that an earlier call has read. ${advice}`);
  }
  usedUp.add(items);
}

/** False for a string, which is iterable but never a list of items. */
function hasProperty(value: unknown, key: PropertyKey): boolean {
  return typeof value === "object" && value !== null && key in value;
}
