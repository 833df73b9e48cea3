/**
 * The CLI as a function from arguments to an exit code.
 *
 * With `--json`, stdout contains only JSON, even for errors, so scripts never have to parse prose.
 */

import { CommanderError } from "commander";
import { isEchoMQError } from "../protocol/errors.ts";
import { assertSupportedRuntime } from "../runtime/platform/supported-runtime.ts";
import { CliError } from "./cli-error.ts";
import type { CommandContext } from "./command-context.ts";
import { passwordHider, withoutOptionValue } from "./connection/hide-passwords.ts";
import { type OpenEngine, openServer } from "./connection/open-server.ts";
import { writeJson } from "./connection/server-command.ts";
import { urlReminder } from "./connection/url-reminder.ts";
import { EXIT } from "./exit-codes.ts";
import { type Host, paint, processHost } from "./host.ts";
import { createProgram } from "./program.ts";
import { printableLines } from "./terminal/printable.ts";

/** Library error codes that mean invalid input and count as usage errors. */
const USAGE_CODES = /^(?:invalid|unknown)_|^(?:kind|end_before_start|never_occurs)$/;

/** How long a user's module may keep the process alive after its command, in ms. */
const END_MS = 1000;

/** Runs the command line of this process. */
export function runProcess(): Promise<number> {
  return runCli(process.argv.slice(2), processHost());
}

/** Runs one command line and returns its exit code. Never rejects. */
export async function runCli(
  args: readonly string[],
  givenHost: Host,
  openEngine: OpenEngine = openServer,
): Promise<number> {
  const isJson = wantsJson(args);
  let exitCode: number = EXIT.ok;
  let hasUserCode = false;
  const { host, watch } = urlReminder(givenHost, args);
  const context: CommandContext = {
    host,
    openEngine,
    setExitCode: (code) => {
      exitCode = code;
    },
    noteUserCode: () => {
      hasUserCode = true;
    },
  };
  try {
    assertSupportedRuntime();
    await createProgram(context, { isJson })
      .hook("preAction", watch)
      .parseAsync([...args], { from: "user" });
  } catch (error) {
    exitCode = reportFailure(error, host, args);
  }
  if (hasUserCode) host.abandonAfter(END_MS, exitCode);
  return exitCode;
}

/** Detected before parsing, because parse errors must be JSON too. */
function wantsJson(args: readonly string[]): boolean {
  const end = args.indexOf("--");
  return (end < 0 ? args : args.slice(0, end)).includes("--json");
}

function reportFailure(error: unknown, host: Host, args: readonly string[]): number {
  // A command has failed, and then so has closing what it had opened. The first error says what went wrong.
  if (error instanceof Error && "suppressed" in error) return reportFailure(error.suppressed, host, args);
  const isJson = wantsJson(args);
  const failure = failureOf(error);
  // The parser has already printed its message, unless suppressed.
  const isWritten = error instanceof CommanderError && !isJson;
  if (failure.exitCode === EXIT.ok || isWritten) return failure.exitCode;
  if (isJson) writeJson(host, { error: { code: failure.code, message: passwordHider(args)(failure.message) } });
  else
    host.error.write(
      `${paint(host.error, "bad", "echomq:")} ${printableLines(failure.message)}${codeNote(failure.code, host)}\n`,
    );
  return failure.exitCode;
}

/** Includes the error code, if any, so users can look it up. */
function codeNote(code: string, { error }: Host): string {
  return code === "usage" || code === "failed" ? "" : paint(error, "faint", ` [${code}]`);
}

function failureOf(error: unknown): { exitCode: number; code: string; message: string } {
  if (error instanceof CommanderError) {
    const exitCode = error.exitCode === 0 ? EXIT.ok : EXIT.usage;
    return { exitCode, code: "usage", message: withoutOptionValue(error.message).replace(/^error: /, "") };
  }
  if (error instanceof CliError) return { exitCode: EXIT[error.kind], code: error.code, message: error.message };
  if (isEchoMQError(error)) {
    const exitCode = USAGE_CODES.test(error.code) ? EXIT.usage : EXIT.failed;
    return { exitCode, code: error.code, message: error.message };
  }
  // A bug in the CLI: print the stack.
  const message = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return { exitCode: EXIT.failed, code: "internal", message };
}
