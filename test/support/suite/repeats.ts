/** Repeats within a file of the long suite. `long-files.ts` lists the files that are repeats as a whole. */

/** Only `npm run test:long` leaves repeats out. It does so on every machine, however fast. */
export const HAS_REPEATS = process.env["ECHOMQ_REPEATS"] !== "off";

/** Returns the variants of a test. All but the first `count` repeat it with another client, server, tool or seed. */
export function withRepeats<const Variant>(variants: readonly Variant[], count = 1): readonly Variant[] {
  return HAS_REPEATS ? variants : variants.slice(0, count);
}
