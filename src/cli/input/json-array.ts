/**
 * Streams the items of one JSON array.
 *
 * It only finds where items end and leaves their syntax to the parser, so a file of any size needs the memory of its
 * largest item.
 */

import { PAYLOAD_BYTES_MAX_DEFAULT } from "../../core/support/defaults.ts";
import { badRecord, type JobRecord, jobRecord, tooLong } from "./job-record.ts";
import { parseJson } from "./json-document.ts";

/** Yields a job per item from item `from` on. Throws CliError `bad_line`. */
export async function* readJsonArray(chunks: AsyncIterable<Uint8Array>, from = 1): AsyncGenerator<JobRecord> {
  const splitter = new ItemSplitter();
  for await (const chunk of chunks) {
    for (const [item, bytes] of splitter.take(chunk)) {
      if (item >= from) yield jobRecord("item", item, parseJson(bytes, `item ${item}`, "bad_line"));
    }
  }
  splitter.end();
}

class ItemSplitter {
  #place: "before" | "array" | "string" | "escape" | "after" = "before";
  /** Open brackets inside the current item. */
  #depth = 0;
  #item = 1;
  #parts: Uint8Array[] = [];
  #length = 0;

  /** Yields the items that end in this chunk, with their numbers. */
  *take(chunk: Uint8Array): Generator<[number, Buffer]> {
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      const char = String.fromCharCode(chunk[at] ?? 0);
      if (this.#isOutside()) {
        this.#passOutside(char);
        start = at + 1;
      } else if (this.#endsItem(char)) {
        const bytes = Buffer.concat([...this.#parts, chunk.subarray(start, at)]);
        [this.#parts, this.#length, start] = [[], 0, at + 1];
        // An empty array and a trailing comma leave nothing before the bracket.
        if (char === "," || bytes.toString().trim() !== "") yield [this.#item++, bytes];
      }
    }
    this.#length += chunk.length - start;
    if (this.#length > PAYLOAD_BYTES_MAX_DEFAULT) throw tooLong(`item ${this.#item}`);
    if (start < chunk.length) this.#parts.push(chunk.subarray(start));
  }

  end(): void {
    if (this.#isOutside()) return;
    throw badRecord(`the array does not end: the input is cut off, or item ${this.#item} has an open bracket or quote`);
  }

  #isOutside(): boolean {
    return this.#place === "before" || this.#place === "after";
  }

  #passOutside(char: string): void {
    if (" \t\r\n".includes(char)) return;
    const stray = char === "`" ? "a Markdown code fence" : "/#".includes(char) && "a comment";
    if (stray !== false) throw badRecord(`the input has ${stray} ${this.#place} the array. Remove it`);
    if (this.#place === "after") throw badRecord("the input continues after the array. For JSON Lines, omit --format");
    const advice = "Select its list with jq .NAME, or omit --format for JSON Lines";
    if (char === "{") throw badRecord(`the input is an object, not an array. ${advice}`);
    if (char !== "[") throw badRecord("the input is not a JSON array: it must start with [");
    this.#place = "array";
  }

  #endsItem(char: string): boolean {
    if (this.#place === "escape") this.#place = "string";
    else if (this.#place === "string") {
      if (char === "\\") this.#place = "escape";
      else if (char === '"') this.#place = "array";
    } else if (char === '"') this.#place = "string";
    else if (char === "[" || char === "{") this.#depth++;
    else if (this.#depth > 0) this.#depth -= Number(char === "]" || char === "}");
    else if (char === "]") this.#place = "after";
    else return char === ",";
    return this.#place === "after";
  }
}
