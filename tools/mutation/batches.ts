/** The requests and outcomes of a resident Vitest worker. */

export interface TimedTest {
  readonly id: string;
  readonly fileName: string;
  readonly timeSpentMs: number;
}

/** Tests of one file. Without `testIds`, the whole file runs and its coverage is recorded. */
export interface Request {
  readonly file: string;
  readonly testIds?: readonly string[];
  readonly timeoutMs: number;
  /** The ID of the mutant to switch on. */
  readonly mutant?: string;
}

export interface Batch extends Request {
  readonly testIds: readonly string[];
}

/** How often each mutant's code ran, by its ID. */
type Hits = Record<string, number>;

export interface Outcome {
  readonly hangs: boolean;
  readonly loops?: boolean;
  readonly failure?: { readonly testId?: string; readonly message: string };
  readonly tests: readonly TimedTest[];
  readonly coverage?: { readonly static: Hits; readonly perTest: Record<string, Hits> };
}

export function hasPassed({ hangs, loops, failure }: Outcome): boolean {
  return !hangs && !loops && failure === undefined;
}

/** Groups the tests of one file that take a similar time, in the order of each group's first test. */
export function batchesOf(tests: readonly TimedTest[]): Batch[] {
  const batches = new Map<string, Batch>();
  for (const { id, fileName, timeSpentMs } of tests) {
    const key = `${fileName} ${Math.floor(Math.log10(timeSpentMs / 3 + 1))}`;
    const { testIds = [], timeoutMs = 1000 } = batches.get(key) ?? {};
    batches.set(key, { file: fileName, testIds: [...testIds, id], timeoutMs: timeoutMs + 3 * timeSpentMs });
  }
  return [...batches.values()];
}
