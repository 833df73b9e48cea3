/** Makes a user's text, such as the name of a lane, safe as the value of a metric's label. */

import { printable } from "../../protocol/printable.ts";

/**
 * Replaces control characters with `\uXXXX` escapes, except the line feed, for which the format has its own. Text that
 * looks like such an escape has its backslash escaped too, because two names must not become one series.
 */
export function labelText(text: string): string {
  return text.replaceAll(/\\(?=u[\da-f]{4})/g, "\\u005c").replaceAll(/[^\n -~]/g, printable);
}
