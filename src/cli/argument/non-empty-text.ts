/**
 * Rejects empty arguments, which usually come from unset shell variables.
 */

import { InvalidArgumentError } from "commander";

/** Creates an option parser that rejects the empty string. */
export function givenText(what: string): (text: string) => string {
  return (text) => {
    if (text.trim() !== "") return text;
    throw new InvalidArgumentError(`It is empty: specify ${what}, or omit the option.`);
  };
}

/** Parses a folder path. Rejects URLs and an unexpanded `~`. */
export function folderPath(text: string): string {
  if (text.trim() === "") throw new InvalidArgumentError("It is empty: specify a folder path, such as ./data.");
  if (/^file:/i.test(text)) {
    throw new InvalidArgumentError("Expected a path, not a URL: omit file:, as in ./data.");
  }
  if (/^~(?:[/\\]|$)/.test(text)) {
    throw new InvalidArgumentError("The shell did not expand ~: use the full path, or ./~ for a folder named ~.");
  }
  return text;
}

/** Parses the address to listen on. Rejects a URL or a port, and drops the brackets of an IPv6 address. */
export function listenHost(text: string): string {
  const host = givenText("an address")(text).trim();
  if (!/:\/\/|^(?:[^:]*|\[.*\]):\d+$/.test(host)) return host.replace(/^\[(.*)\]$/, "$1");
  throw new InvalidArgumentError("Expected only a host name or IP address. Set the port with --port.");
}
