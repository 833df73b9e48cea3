/**
 * The pause of a whole queue.
 */

export function roomWhilePaused(): number {
  return 0;
}
