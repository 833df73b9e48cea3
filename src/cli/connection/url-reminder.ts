/**
 * Warns that a suggested command would use another store, because it lacks this command's `--url`.
 *
 * Many suggestions come from the library, which knows nothing of the command line, so this watches the output.
 */

import type { Command } from "commander";
import type { Host, Output } from "../host.ts";
import { printWarning } from "../terminal/host-logger.ts";
import { passwordHider } from "./hide-passwords.ts";

/** It does not repeat the URL, which can hold a password. */
const REMINDER = "pass the same --url to any command that is suggested here. Without it, the command uses ECHOMQ_URL";

/**
 * Commands must write to the returned `host`, which hides the passwords among `args`. Call `watch` with the program and
 * the command that is about to run.
 */
export function urlReminder(
  host: Host,
  args: readonly string[],
): { host: Host; watch: (program: Command, command: Command) => void } {
  let suggestion: RegExp | undefined;
  const watched = (output: Output, hide: (text: string) => string): Output => ({
    isTerminal: output.isTerminal,
    get columns() {
      return output.columns;
    },
    send: (bytes) => output.send(bytes),
    write(text) {
      output.write(hide(text));
      if (suggestion?.test(text) !== true) return;
      suggestion = undefined;
      // The rest of a report comes first.
      queueMicrotask(() => printWarning(host, REMINDER));
    },
  });
  // Scripts read the results, where an ID such as tenant:ada@example.com:42 only looks like a connection.
  const urls = args.filter((arg) => /\b(?:redis|valkey)[\w+-]*:\/\//.test(arg));
  return {
    host: { ...host, out: watched(host.out, passwordHider(urls)), error: watched(host.error, passwordHider(args)) },
    watch(program, command) {
      const { url } = command.opts<{ url?: string }>();
      if (url === undefined || url === host.env["ECHOMQ_URL"] || url.startsWith("memory:")) return;
      const names = program.commands.filter(takesUrl).map((each) => each.name());
      // "cancelled by echomq cancel" and "process 7 (echomq work)" suggest nothing.
      suggestion = new RegExp(`(?<!by |\\()\\bechomq (?:${names.join("|")})\\b`);
    },
  };
}

function takesUrl({ options, commands }: Command): boolean {
  return options.some(({ long }) => long === "--url") || commands.some(takesUrl);
}
