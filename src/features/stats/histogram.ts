/** A histogram of durations with three buckets per doubling, so a percentile is within 13% of the true value. */

/** Statistics of a duration. The mean is exact; percentiles are within 13%. */
export interface Timing {
  readonly count: number;
  readonly meanMs: number;
  readonly p50Ms: number;
  readonly p95Ms: number;
  readonly p99Ms: number;
}

const BUCKETS = 100;
const PER_DOUBLING = 3;

/** Counts durations. Bucket 0 holds those below 1 ms, and the last one everything above 79 days. */
export class Histogram {
  readonly #counts = new Float64Array(BUCKETS);
  #sumMs = 0;

  /** Counts one duration. A negative one, caused by a clock change, counts as 0. */
  record(ms: number): void {
    const bucket = ms < 1 ? 0 : Math.min(1 + Math.floor(Math.log2(ms) * PER_DOUBLING), BUCKETS - 1);
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.addToSum(ms);
  }

  /** Adds time to the mean without counting a duration. */
  addToSum(ms: number): void {
    if (ms > 0) this.#sumMs += ms;
  }

  /** Returns the stored form: `ms` for the sum and two digits for each bucket. */
  *entries(): Generator<[code: string, amount: number]> {
    yield ["ms", Math.min(Math.round(this.#sumMs), Number.MAX_SAFE_INTEGER)];
    for (const [bucket, count] of this.#counts.entries()) yield [String(bucket).padStart(2, "0"), count];
  }

  /** Adds one of {@link Histogram.entries}. */
  merge(code: string, amount: number): void {
    if (code === "ms") this.#sumMs += amount;
    else this.#counts[Number(code)] = (this.#counts[Number(code)] ?? 0) + amount;
  }

  /** Returns `undefined` if nothing was counted. */
  timing(): Timing | undefined {
    const count = this.#counts.reduce((sum, each) => sum + each, 0);
    if (count === 0) return undefined;
    const percentile = (share: number): number => {
      let left = count * share;
      const bucket = this.#counts.findIndex((each) => {
        left -= each;
        return left <= 0;
      });
      return bucket === 0 ? 0 : Number((2 ** ((bucket - 0.5) / PER_DOUBLING)).toPrecision(3));
    };
    return {
      count,
      meanMs: this.#sumMs / count,
      p50Ms: percentile(0.5),
      p95Ms: percentile(0.95),
      p99Ms: percentile(0.99),
    };
  }
}
