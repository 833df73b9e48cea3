/**
 * CLI errors. Unlike `EchoMQError`, they never leave the CLI, and they determine its exit code.
 */

/** `usage`: invalid command line (exit code 2). `failed`: the operation failed (exit code 1). */
export type CliErrorKind = "usage" | "failed";

/** Options of a {@link CliError}. */
export interface CliErrorOptions {
  /** The code in `--json` output, listed in docs/operate/cli.md. Defaults to the kind. */
  readonly code?: string;
  readonly cause?: unknown;
}

/** A command failure with a user-facing message. */
export class CliError extends Error {
  readonly kind: CliErrorKind;
  readonly code: string;

  constructor(kind: CliErrorKind, message: string, options: CliErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.kind = kind;
    this.code = options.code ?? kind;
  }
}
