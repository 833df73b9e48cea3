/**
 * Makes a log message that is complete without its fields.
 *
 * Loggers disagree about their second argument: pino ignores it, and winston's JSON prints an error in it as `{}`. Only
 * the message reaches every log, so the error's text goes there too.
 */

import { causeText } from "../../protocol/cause-text.ts";
import { printable } from "../../protocol/printable.ts";
import { headlineOf } from "./error-headline.ts";
import { errorText, innermostCause } from "./error-text.ts";

/** pino and `console` would replace `%d` in a quoted URL with the fields, and winston would drop them. */
const PLACEHOLDER = /%(?=[cdfijoOs%])/g;

/** Appends the headline and the innermost cause of `fields.error`, unless `text` has them. */
export function logMessage(text: string, fields: Record<string, unknown> | undefined): string {
  if (fields === undefined) return printable(text);
  const { error } = fields;
  const cause = innermostCause(error);
  let message = text;
  if (lacks(message, error)) message = `${message.replace(/\.$/, "")}: ${headlineOf(errorText(error))}`;
  if (lacks(message, cause)) message = `${message} (caused by ${headlineOf(errorText(cause))})`;
  return printable(message).replace(PLACEHOLDER, "\\u0025");
}

function lacks(message: string, error: unknown): boolean {
  if (error === undefined) return false;
  const text = causeText(error);
  return text === "" || !message.includes(text);
}
