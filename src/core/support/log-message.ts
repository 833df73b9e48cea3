/**
 * Prepares the message and the fields of a log line.
 *
 * Loggers disagree about their second argument: pino ignores it, and winston's JSON prints an error in it as `{}`. Only
 * the message reaches every log, so the error's text goes there too.
 */

import { innermostCause } from "../../protocol/inner-errors.ts";
import { printable } from "../../protocol/printable.ts";
import { withoutPasswords } from "../../protocol/without-passwords.ts";
import { headlineOf } from "./error-headline.ts";
import { errorText } from "./error-text.ts";
import { loggedError, loggedHeadline } from "./logged-error.ts";

/** pino and `console` would replace `%d` in a quoted URL with the fields, and winston would drop them. */
const PLACEHOLDER = /%(?=[cdfijoOs%])/g;

/** Appends the headline and the innermost cause of `fields.error`, unless `text` has them. */
export function logMessage(text: string, fields: Record<string, unknown> | undefined): string {
  if (fields === undefined) return printable(withoutUrlPasswords(text));
  const { error } = fields;
  const cause = innermostCause(error);
  let message = text;
  if (lacks(message, error)) message = `${message.replace(/\.$/, "")}: ${headlineOf(errorText(error))}`;
  if (lacks(message, cause)) message = `${message} (caused by ${headlineOf(errorText(cause))})`;
  return printable(withoutUrlPasswords(message)).replace(PLACEHOLDER, "\\u0025");
}

/** Replaces each thrown value among the fields with its {@link loggedError}. */
export function loggedFields(fields: Record<string, unknown>): Record<string, unknown> {
  const logged = { ...fields };
  for (const [name, value] of Object.entries(fields)) {
    if (isThrown(name, value)) logged[name] = loggedError(value);
    else if (typeof value === "string") logged[name] = withoutUrlPasswords(value);
  }
  return logged;
}

/** Formats a field for a logger that prints text. Of a thrown value, that is only the headline. */
export function fieldText(name: string, value: unknown): string {
  if (isThrown(name, value)) return loggedHeadline(value);
  return typeof value === "string" ? value : (JSON.stringify(value) ?? String(value));
}

/** A connection URL is a valid name for a queue, so one in the wrong place gets as far as the log. */
export function withoutUrlPasswords(text: string): string {
  return text.replace(/\b(?:redis|valkey)[\w+-]*:\/\/\S+/g, withoutPasswords);
}

function isThrown(name: string, value: unknown): boolean {
  return name === "error" || name === "cause" || value instanceof Error;
}

function lacks(message: string, error: unknown): boolean {
  if (error === undefined) return false;
  const text = loggedHeadline(error);
  return text === "" || !message.includes(text);
}
