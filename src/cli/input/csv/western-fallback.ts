/**
 * Converts Windows-1252 to UTF-8. Excel saves "CSV" in the system's code page, and the file does not say which.
 *
 * Western text has a few accented letters among ASCII ones. Anything else is rejected rather than guessed.
 */

import { isUtf8 } from "node:buffer";
import { utf8Of } from "../../../protocol/bytes.ts";
import { badRecord } from "../job-record.ts";

/** Long runs are another script. The listed bytes are unused or rare in Windows-1252, and common on old Macs. */
const NOT_WESTERN = /.{4}|[\x81\x8d-\x90\x9d]/s;

/** The start of a UTF-8 character that may continue in the next chunk. */
const OPEN_CHARACTER = /[\xc0-\xff][\x80-\xbf]{0,2}$/;

/** Passes UTF-8 on unchanged. Throws CliError `bad_line` for bytes that are neither UTF-8 nor Western text. */
export async function* withWesternFallback(
  chunks: AsyncIterable<Uint8Array>,
  warn: (text: string) => void,
): AsyncGenerator<Uint8Array> {
  let carried = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const bytes = Buffer.concat([carried, chunk]);
    const end = bytes.length - (OPEN_CHARACTER.exec(bytes.subarray(-3).toString("latin1"))?.[0].length ?? 0);
    carried = bytes.subarray(end);
    yield converted(bytes.subarray(0, end), warn);
  }
  yield converted(carried, warn);
}

function converted(bytes: Buffer, warn: (text: string) => void): Uint8Array {
  if (isUtf8(bytes)) return bytes;
  const decoder = new TextDecoder("windows-1252");
  const text = bytes.toString("latin1").replace(/[\x80-\xff]+/g, (run) => {
    const raw = Buffer.from(run, "latin1");
    if (isUtf8(raw)) return raw.toString();
    if (NOT_WESTERN.test(run)) {
      throw badRecord(
        "the input is not UTF-8. Save it as UTF-8, or pass --encoding, such as windows-1251 or macintosh",
      );
    }
    // Without `stream`, some Node.js versions decode this encoding as Latin-1.
    return decoder.decode(raw, { stream: true });
  });
  warn("the input is not UTF-8, so it is read as windows-1252. Pass --encoding to choose");
  return utf8Of(text);
}
