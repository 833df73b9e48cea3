/**
 * Divides a pool's free slots among the workers that have jobs.
 *
 * Each worker first gets the whole part of its weighted share, the furthest below it first. The slots that the
 * fractions add up to rotate by smooth weighted round-robin, so a small pool starves nobody. Whatever the workers' own
 * limits leave over is lent to the first that asks.
 */

/** A worker that could use more slots. */
export interface Contender {
  readonly weight: number;
  readonly used: number;
  /** How many more slots its own concurrency allows. */
  readonly room: number;
  /** Its round-robin credit. */
  readonly credit: number;
}

/** One contender's part of the free slots. */
export interface Share<Who> {
  readonly who: Who;
  /** Slots that bring it up to the whole part of its share. */
  whole: number;
  /** 1 if it is its turn for a rotating slot, otherwise 0. */
  rotating: number;
  readonly fraction: number;
}

/** Returns each contender's share of `free` slots, and how many remain. */
export function divideSlots<Who extends Contender>(
  contenders: readonly Who[],
  free: number,
): { readonly shares: Share<Who>[]; readonly spare: number } {
  const budget = contenders.reduce((sum, { used }) => sum + used, free);
  const weights = contenders.reduce((sum, { weight }) => sum + weight, 0);
  const fairOf = ({ weight }: Contender) => Math.floor((budget * weight) / weights);
  const shares = contenders.map((who) => ({
    who,
    whole: 0,
    rotating: 0,
    fraction: ((budget * who.weight) % weights) / weights,
  }));
  let spare = free;
  for (const share of shares.sort((a, b) => a.who.used / a.who.weight - b.who.used / b.who.weight)) {
    share.whole = Math.max(0, Math.min(fairOf(share.who) - share.who.used, share.who.room, spare));
    spare -= share.whole;
  }
  for (const share of shares.sort((a, b) => b.who.credit + b.fraction - (a.who.credit + a.fraction))) {
    const { who, whole, fraction } = share;
    if (spare === 0 || fraction === 0 || whole === who.room || who.used > fairOf(who)) continue;
    share.rotating = 1;
    spare -= 1;
  }
  return { shares, spare };
}
