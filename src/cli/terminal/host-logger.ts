/**
 * Library loggers for the CLI. Short commands report only their final error; workers also log connection changes.
 */

import type { Logger } from "../../core/engine/ports.ts";
import { ownLogger } from "../../core/support/guarded-logger.ts";
import { fieldText } from "../../core/support/log-message.ts";
import { type Host, paint } from "../host.ts";
import { printable } from "./printable.ts";

/** Discards all messages. */
export const SILENT_LOGGER: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/**
 * Prints only what a change repeats or loses, that the server is not supported, and what is wrong with a folder. A line
 * that the command has previewed is printed once.
 */
export function consequenceLogger(host: Host): Logger {
  const printed = new Set<string>();
  const warn: Logger["warn"] = (message, fields) => {
    const code = fields?.["code"];
    if (code === "journal_cut" || code === "owner_silent") printWarning(host, `${message} [${code}]`);
    const isPrinted = (fields?.["consequence"] ?? fields?.["unchecked"]) !== undefined || code === "UNSUPPORTED_SERVER";
    if (!isPrinted || printed.has(message)) return;
    printed.add(message);
    const text = message.replace("the messages option", "--messages").replace("use retryFlow", "use retry --flow");
    host.error.write(`${printable(text)}\n`);
  };
  return { ...SILENT_LOGGER, warn };
}

/** Prints warnings to stderr, where they disturb neither a pipe nor `--json`. */
export function printWarning({ error }: Host, ...texts: readonly string[]): void {
  for (const text of texts) error.write(`warning: ${printable(text)}\n`);
}

/** Logs one line per message to stderr, omitting `debug`. */
export function hostLogger({ error }: Host): Logger {
  const write = (level: string, message: string, fields: Record<string, unknown> = {}) => {
    const info = Object.entries(fields)
      .filter(([name, value]) => name !== "error" || !message.includes(fieldText(name, value)))
      .map(([name, value]) => ` ${name}=${fieldText(name, value)}`);
    error.write(`${level} ${printable(message + info.join(""))}\n`);
  };
  return ownLogger({
    debug() {},
    info: (message, fields) => write("info ", message, fields),
    warn: (message, fields) => write(paint(error, "note", "warn "), message, fields),
    error: (message, fields) => write(paint(error, "bad", "error"), message, fields),
  });
}
