/** The workflows whose sequential round trips the suite `workflow` and the guard count. Their steps are empty. */

export const ROUND_TRIP_MS = 30;
export const STEPS = 10;
export const CHILDREN = 100;

/** An empty child would race with its parent's suspension, and save round trips that a real one never does. */
export const CHILD_MS = 5;

/**
 * The title of each scenario. A system has a function of the same name, which prepares one run and returns a function
 * for the part that counts.
 */
export const SCENARIOS = {
  order: "The README's order",
  steps: "Ten steps",
  call: "A called job",
  children: `${CHILDREN} children`,
  message: "A message",
};
