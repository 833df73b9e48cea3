/** The option `--history`. */

import { Option } from "commander";
import type { Host } from "../host.ts";
import { givenText } from "./non-empty-text.ts";

/** The parsed option. */
export interface HistoryFlag {
  readonly history?: string;
}

/** The database that the option or the variable names, if any. */
export function historyUrl({
  options,
  host,
}: {
  readonly options: HistoryFlag;
  readonly host: Host;
}): string | undefined {
  return options.history ?? (host.env["ECHOMQ_HISTORY"]?.trim() || undefined);
}

/** Creates the option. */
export function historyOption(): Option {
  const text = "the history database: sqlite:<path> or postgres://… (default: ECHOMQ_HISTORY)";
  return new Option("--history <url>", text).argParser(givenText("the URL of a database"));
}
