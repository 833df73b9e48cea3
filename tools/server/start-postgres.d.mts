/** Types of `start-postgres.mjs`, for the tests. */

export function startPostgres(): Promise<{
  readonly url: string;
  readonly crash: () => Promise<unknown>;
  readonly start: () => Promise<unknown>;
  readonly stop: () => Promise<void>;
}>;
