/**
 * Stores an error once if several attempts of a step in a row fail with it.
 *
 * The last of those attempts has the whole error, so dropping the oldest failure loses nothing. The others have a
 * shortened one, for releases that do not know `repeated`.
 */

/** A failure as it is stored. With `repeated`, its error is that of the next one. */
interface StoredFailure {
  readonly error: { readonly name: string; readonly message: string; readonly code?: unknown };
  readonly repeated?: true;
}

const SHORT_MESSAGE_CHARACTERS = 60;

/** Shortens each error that the next failure repeats. */
export function packFailures(failures: readonly StoredFailure[]): StoredFailure[] {
  return failures.map((failure, at) => {
    if (JSON.stringify(failure.error) !== JSON.stringify(failures[at + 1]?.error)) return failure;
    const { name, message, code } = failure.error;
    return { ...failure, error: { name, message: message.slice(0, SHORT_MESSAGE_CHARACTERS), code }, repeated: true };
  });
}

/** Reverses {@link packFailures}. */
export function unpackFailures<Failure extends StoredFailure>(stored: readonly Failure[]): Failure[] {
  const failures: Failure[] = [];
  for (const { repeated, ...failure } of stored.toReversed()) {
    const { error } = (repeated && failures[0]) || failure;
    failures.unshift({ ...failure, error } as Failure);
  }
  return failures;
}
