/**
 * Keeps the passwords on a command line out of the output.
 *
 * A URL in the wrong place is quoted as an unknown option, a queue's name or a missing file, by the parser, the library
 * and Node.js alike. So this watches the output instead of each message.
 */

import { withoutPasswords } from "../../protocol/without-passwords.ts";

/** An argument, or the value of `--flag=value`, that is written like a connection. JSON and web URLs are job data. */
const CONNECTION = /^(?:-[\w-]+=)?(?!https?:)([^{["].*)$/s;

/** Returns a function that replaces those passwords in a text with `***`. */
export function passwordHider(args: readonly string[]): (text: string) => string {
  const pairs = args.flatMap((arg) => {
    const given = CONNECTION.exec(arg)?.[1] ?? "";
    const hidden = withoutPasswords(given);
    if (hidden === given) return [];
    // A short password needs its delimiters, or it would match other text. A path has lost its double slashes.
    const at = hidden.indexOf("***");
    const start = at - (hidden.includes("***@") ? 1 : 3);
    const end = hidden.lastIndexOf("***") + 4;
    const [secret, shown] = [given.slice(start, given.length - hidden.length + end), hidden.slice(start, end)];
    return [secret, JSON.stringify(secret).slice(1, -1), secret.replaceAll(/\/+/g, "/")].map((form) => ({
      form,
      shown,
    }));
  });
  return (text) => pairs.reduce((rest, { form, shown }) => rest.replaceAll(form, () => shown), text);
}

/** The parser quotes an unknown option whole, and its value may be a password, as in `--pass=` or `-a`. */
export function withoutOptionValue(message: string): string {
  return message.replace(/(?<=^error: unknown option '(?:--[^=']*=|-[^-']))(?!').*'/s, "…'");
}
