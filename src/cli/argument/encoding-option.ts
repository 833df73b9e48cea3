/** The `--encoding` option of commands that read a file or stdin. */

import { InvalidArgumentError, Option } from "commander";

/** The parsed option. */
export interface EncodingFlag {
  readonly encoding?: string;
}

/** Creates the option. `subject` is what the command reads, such as "the export". */
export function encodingOption(subject: string): Option {
  const help = `encoding of ${subject}, such as windows-1252 or utf-16le (default: utf-8)`;
  return new Option("--encoding <name>", help).argParser(encodingName);
}

function encodingName(text: string): string {
  try {
    return new TextDecoder(text).encoding;
  } catch {
    throw new InvalidArgumentError("Expected an encoding, such as utf-8, windows-1252, macintosh or shift_jis.");
  }
}
