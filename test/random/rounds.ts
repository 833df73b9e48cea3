/** How often a stress test repeats its round. */

/** `npm run test:long` runs this share of the rounds, to stay within CI's time limit. */
const SHARE = 1 / 5;

/** Returns the number of rounds for this run. `npm run test:stress` runs all of them. */
export function rounds(full: number): number {
  return process.env["ECHOMQ_STRESS"] === "1" ? full : Math.ceil(full * SHARE);
}
