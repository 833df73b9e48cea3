/**
 * Keeps an encrypted child's error encrypted in a parent that has no key of its own.
 *
 * The parent's handler gets the error in clear, and may rethrow, reword or log it. So whatever the parent stores is
 * compared with the messages that it has decrypted, and a text that quotes one is encrypted with that child's key.
 * Encrypting all its texts instead would hide its own errors from operators, whose tools have only the parent's codec.
 */

import { unlessThrown } from "../../core/support/unless-thrown.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { errorsIn } from "../../protocol/inner-errors.ts";
import { StoredTexts } from "../payload/stored-texts.ts";
import { parseJobError } from "./job-error.ts";

/** What JSON escapes in a message, and where a quotation of it may start or end. */
const BREAKS = /["\\{}\p{Cc}]|: /u;

/** A shorter part of a message would occur in other texts by chance. A longer one may have been cut. */
const PART_BYTES_MIN = 8;
const PART_BYTES_MAX = 40;

/** An error of a job or of a step. */
interface ErrorTree {
  readonly name?: string | undefined;
  readonly message?: string;
  readonly code?: string | number | undefined;
  readonly cause?: ErrorTree | undefined;
  readonly errors?: readonly ErrorTree[] | undefined;
}

/** The texts of one attempt of such a parent. It holds a few hundred bytes for each distinct error that it has read. */
export class QuotedErrors extends StoredTexts {
  readonly #keys: StoredTexts;
  /** Parts of the decrypted messages, each with the key that has decrypted it. */
  readonly #secrets = new Map<Bytes, StoredTexts>();

  constructor(keys: StoredTexts) {
    super();
    this.#keys = keys;
  }

  override open(stored: string): string {
    const text = this.#keys.open(stored);
    if (text !== stored) this.#note(stored, parseJobError(text));
    return text;
  }

  override tryOpen(token: string): string | undefined {
    const json = this.#keys.tryOpen(token);
    if (json !== undefined) this.#note(token, unlessThrown(() => JSON.parse(json) as ErrorTree) ?? {});
    return json;
  }

  override writerFor(text: Bytes): StoredTexts {
    return this.#secrets.entries().find(([part]) => text.includes(part))?.[1] ?? this;
  }

  #note(stored: string, error: ErrorTree): void {
    const writer = this.#keys.writerLike(stored);
    if (writer === undefined) return;
    for (const part of (errorsIn(error) as ErrorTree[]).flatMap(partsOf)) this.#secrets.set(part, writer);
  }
}

/** Returns the parts by which an error's message is recognised. */
function partsOf({ name = "", message = "", code }: ErrorTree): Bytes[] {
  const all = (message || String(code ?? name)).split(BREAKS).map((part) => bytesOf(part).slice(0, PART_BYTES_MAX));
  const least = Math.min(PART_BYTES_MIN, Math.max(1, ...all.map(({ length }) => length)));
  return all.filter(({ length }) => length >= least);
}
