/** How often a stress test repeats its round. */

/** Whether this is `npm run test:stress`. */
export const IS_STRESS = process.env["ECHOMQ_STRESS"] === "1";

/** The long suite runs this share of the rounds. */
const SHARE = 1 / 5;

/** Returns the number of rounds for this run. `npm run test:stress` runs all of them. */
export function rounds(full: number): number {
  return IS_STRESS ? full : Math.ceil(full * SHARE);
}
