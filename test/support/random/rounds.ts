/** How often a stress test repeats its round. */

/** Whether this is `npm run test:stress`. */
export const IS_STRESS = process.env["ECHOMQ_STRESS"] === "1";

/** `npm run test:long` runs this share of the rounds, to stay within CI's time limit. */
const SHARE = 1 / 5;

/** Returns the number of rounds for this run. `npm run test:stress` runs all of them. */
export function rounds(full: number): number {
  return IS_STRESS ? full : Math.ceil(full * SHARE);
}
