/** Reads a caught error, which the compiler knows only as `unknown`. */

export function messageOf(error: unknown): string {
  return Error.isError(error) ? error.message : String(error);
}

/** What a failed program wrote to its standard error, or else the error's message. */
export function stderrOf(error: unknown): string {
  return ((error as { stderr?: string }).stderr || messageOf(error)).trim();
}
