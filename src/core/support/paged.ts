/** Makes a paged read usable with both `await` and `for await`. */

import { type AbortOptions, signalOf, unlessAborted } from "./abort.ts";

/**
 * The result of a paged read. `await` gives one page. `for await` yields the items of that page and of every later one,
 * which it reads as you reach them. An option such as `limit` only sets the size of a page: to stop, leave the loop.
 */
export type Paged<Page, Item> = Promise<Page> & AsyncIterable<Item>;

/** How to read the pages of one list. */
export interface Pager<Options, Page, Item> {
  read(options: Options): Promise<Page>;
  itemsOf(page: Page): Iterable<Item>;
  /** Returns the options that select the next page, or `undefined` after the last. */
  nextOf(page: Page): Partial<Options> | undefined;
}

/** Starts to read the first page. Every error is a rejection, also one that `read` throws. */
export function paged<Options extends AbortOptions, Page, Item>(
  options: Options,
  pager: Pager<Options, Page, Item>,
): Paged<Page, Item> {
  const read = async (selected: Options): Promise<Page> => {
    const signal = signalOf(selected);
    return await unlessAborted(pager.read(selected), signal);
  };
  const first = read(options);
  async function* items(): AsyncGenerator<Item, void> {
    for (let page = await first; ;) {
      const next = pager.nextOf(page);
      for (const item of pager.itemsOf(page)) {
        options.signal?.throwIfAborted();
        yield item;
      }
      if (next === undefined) return;
      page = await read({ ...options, ...next });
    }
  }
  // Not enumerable, so that it compares and prints like any other promise.
  return Object.defineProperty(first, Symbol.asyncIterator, { value: items }) as Paged<Page, Item>;
}

/** {@link paged} for pages that have a `cursor`, and their items under `key`. */
export function pagedByCursor<
  Options extends AbortOptions & { readonly cursor?: string | undefined },
  Key extends string,
  Page extends { readonly cursor: string | undefined } & Readonly<Record<Key, readonly unknown[]>>,
>(key: Key, options: Options, read: (options: Options) => Promise<Page>): Paged<Page, Page[Key][number]> {
  const nextOf = ({ cursor }: Page) => (cursor === undefined ? undefined : ({ cursor } as Partial<Options>));
  return paged(options, { read, itemsOf: (page) => page[key], nextOf });
}
