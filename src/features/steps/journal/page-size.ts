/** How much one read of steps, messages or child results asks for, so that it does not hold the server for long. */

/** A page ends at this many values, or once their expected sizes reach this many bytes. */
export const PAGE_FIELDS = 500;
export const PAGE_BYTES: number = 2 ** 19;

/** A read that does not know how much it needs starts small, and multiplies each page by this. */
export const PAGE_GROWTH = 4;

/** How many of the `wanted` values fit in a page if each has `valueBytes`. */
export function pageLength(wanted: number, valueBytes: number): number {
  return Math.min(wanted, PAGE_FIELDS, Math.ceil(PAGE_BYTES / Math.max(1, valueBytes)));
}
