/** Makes a paged read usable with both `await` and `for await`. */

import { EchoMQError } from "../../protocol/errors.ts";
import { type AbortOptions, signalOf, unlessAborted } from "./abort.ts";

/**
 * The result of a paged read. `await` gives one page. `for await` yields the items of all pages from that one on. An
 * option such as `limit` only sets the size of a page: to stop, leave the loop.
 *
 * A loop always ends, yields no item twice, and skips none that stays unchanged. It may yield some that are added
 * meanwhile. It throws `invalid_option` beyond 16 million jobs, or a million lanes or schedulers.
 */
export type Paged<Page, Item> = Promise<Page> & AsyncIterable<Item>;

/** The most items that {@link readFirst} reads. */
const READ_FIRST_MAX = 1_000_000;

/** Reads the pages from a position on, by default with the pager's `read`. */
export type PagesFrom<Options, Page, Item> = (
  position: Partial<Options>,
  read?: (options: Options) => Promise<Page>,
) => AsyncGenerator<{ readonly items: readonly Item[]; readonly next: Partial<Options> | undefined }, void>;

/** Yields the items of a list of several pages, and keeps the promises of {@link Paged} while that list changes. */
type Loop<Options, Page, Item> = (pagesFrom: PagesFrom<Options, Page, Item>) => AsyncGenerator<Item, void>;

/** How to read the pages of one list. */
export interface Pager<Options, Page, Item> {
  readonly read: (options: Options) => Promise<Page>;
  itemsOf(page: Page): readonly Item[];
  /** Returns the options that select the next page, or `undefined` after the last. */
  nextOf(page: Page): Partial<Options> | undefined;
  /** Not needed if no item can get ahead of the loop. */
  readonly loop?: Loop<Options, Page, Item>;
}

/** Starts to read the first page. Every error is a rejection, also one that `read` throws. */
export function paged<Options extends AbortOptions, Page, Item>(
  options: Options,
  pager: Pager<Options, Page, Item>,
): Paged<Page, Item> {
  const readAt = async (position?: Partial<Options>, read = pager.read): Promise<Page> => {
    const selected = position === undefined ? options : { ...options, ...position };
    const signal = signalOf(selected);
    return await unlessAborted(read(selected), signal);
  };
  const first = readAt();
  const pagesFrom: PagesFrom<Options, Page, Item> = async function* (position, read) {
    for (let next: Partial<Options> | undefined = position; next !== undefined;) {
      const page = await readAt(next, read);
      next = pager.nextOf(page);
      yield { items: pager.itemsOf(page), next };
    }
  };
  async function* all(): AsyncGenerator<Item, void> {
    const page = await first;
    const next = pager.nextOf(page);
    // It reads the first page again, because its end must be fixed before the body first runs.
    if (next !== undefined && pager.loop !== undefined) return yield* pager.loop(pagesFrom);
    yield* pager.itemsOf(page);
    if (next !== undefined) for await (const { items } of pagesFrom(next)) yield* items;
  }
  async function* untilAborted(): AsyncGenerator<Item, void> {
    for await (const item of all()) {
      options.signal?.throwIfAborted();
      yield item;
    }
  }
  // Not enumerable, so that it compares and prints like any other promise.
  return Object.defineProperty(first, Symbol.asyncIterator, { value: untilAborted }) as Paged<Page, Item>;
}

/** {@link paged} for pages that have a `cursor`, and their items under `key`. */
export function pagedByCursor<
  Options extends AbortOptions & { readonly cursor?: string | undefined },
  Key extends string,
  Page extends { readonly cursor: string | undefined } & Readonly<Record<Key, readonly unknown[]>>,
>(
  key: Key,
  options: Options,
  pager: Required<Pick<Pager<Options, Page, Page[Key][number]>, "read" | "loop">>,
): Paged<Page, Page[Key][number]> {
  const nextOf = ({ cursor }: Page) => (cursor === undefined ? undefined : ({ cursor } as Partial<Options>));
  return paged(options, { ...pager, itemsOf: (page) => page[key], nextOf });
}

/**
 * A loop that reads all items before it yields one. It is for lists whose order does not survive a change. `readMissed`
 * returns the items that the pages have skipped.
 */
export function readFirst<Options, Page, Item>(
  nameOf: (item: Item) => string,
  readMissed?: (named: ReadonlyMap<string, Item>) => Promise<Item[]>,
): Loop<Options, Page, Item> {
  return async function* (pagesFrom) {
    const named = new Map<string, Item>();
    let count = 0;
    for await (const { items } of pagesFrom({})) {
      // Repeats count too, so that items which keep moving cannot prolong it.
      count += items.length;
      if (count > READ_FIRST_MAX) throw tooManyItems(READ_FIRST_MAX);
      for (const item of items) named.set(nameOf(item), item);
    }
    const missed = (await readMissed?.(named)) ?? [];
    yield* named.values();
    yield* missed;
  };
}

/** The error of a loop that cannot remember any more items. */
export function tooManyItems(max: number): EchoMQError {
  const message = `for await reads at most ${max} items of this list: await each page, and pass its cursor to the next`;
  return new EchoMQError("invalid_option", message, { details: { option: "cursor" } });
}
