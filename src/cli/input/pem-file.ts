/** Reads certificates and private keys. It names mistakes that OpenSSL ignores or reports only by a code. */

import { closeSync, openSync, readSync } from "node:fs";
import { causeText } from "../../protocol/cause-text.ts";
import { CliError } from "../cli-error.ts";

/** Far more than a system's whole bundle of authorities. */
const PEM_BYTES_MAX = 4 * 2 ** 20;

/** Returns the PEM text. Throws CliError `usage` if the file is unreadable or lacks a block of this kind. */
export function readPemFile(flag: string, path: string, kind: "CERTIFICATE" | "PRIVATE KEY"): string {
  let text: string;
  try {
    text = readBounded(path);
  } catch (error) {
    throw new CliError("usage", `cannot read the ${flag} file: ${causeText(error)}`);
  }
  // PEM is ASCII, so dropping all other bytes also handles byte order marks and UTF-16.
  const ascii = text.replaceAll(/\r\0?\n?/g, "\n").replaceAll(/[^\n -~]/g, "");
  // Text that was copied from JSON or YAML has escaped line breaks, quotes or indentation.
  const pem = ascii.replaceAll(/(?:\\r)?\\n/g, "\n").replaceAll(/^[ "']+|["']+$/gm, "");
  const invalid = (why: string) => new CliError("usage", `the ${flag} file ${why}`);
  if (/^(?:\xef\xbb\xbf)?\s*$/.test(text)) throw invalid("is empty");
  const labels = [...pem.matchAll(/^-----BEGIN ([A-Z\d ]+)-----/gm)].map((match) => match[1] ?? "");
  if (labels.length === 0) throw invalid("is not in PEM format. Convert DER and PKCS #12 files with openssl");
  if (!labels.some((label) => label.endsWith(kind))) throw invalid(`has no ${kind} block, only ${labels[0]}`);
  if (kind === "PRIVATE KEY" && /BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED/.test(pem)) {
    throw invalid("is encrypted. Remove its passphrase with openssl pkey");
  }
  return pem;
}

/** Reads a file or a pipe, one character per byte. */
function readBounded(path: string): string {
  const buffer = Buffer.alloc(PEM_BYTES_MAX + 1);
  using cleanUp = new DisposableStack();
  const descriptor = cleanUp.adopt(openSync(path, "r"), closeSync);
  for (let length = 0; length < buffer.length;) {
    const count = readSync(descriptor, buffer, length, buffer.length - length, null);
    if (count === 0) return buffer.toString("latin1", 0, length);
    length += count;
  }
  throw new RangeError(`it is larger than ${PEM_BYTES_MAX} bytes`);
}
