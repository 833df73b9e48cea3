/**
 * A client's ordered, bounded output buffer.
 *
 * A reply may be held until its writes are persisted. Later replies wait too, because clients match replies by order.
 * Output from one tick is written together.
 */

import type { Socket } from "node:net";
import type { Bytes } from "../../protocol/bytes.ts";

/**
 * Replies are concatenated up to this size. Longer ones are written alone, as they may be at the string length limit.
 */
const WRITE_BYTES = 64 * 1024;

/** A client with more unsent output than this is disconnected at the next message. */
export const OUTPUT_BYTES_MAX = 32 * 1024 * 1024;

interface Entry {
  text: Bytes;
  isHeld: boolean;
}

export class Outbox {
  readonly #socket: Socket;
  readonly #onReleased: () => void;
  /** Unwritten output, oldest first. New output joins the last entry unless that is held. */
  readonly #entries: Entry[] = [];
  #bytes = 0;

  /** @param onReleased called after held replies are written. */
  constructor(socket: Socket, onReleased: () => void) {
    this.#socket = socket;
    this.#onReleased = onReleased;
  }

  /** Bytes buffered here or in the socket. */
  get pending(): number {
    return this.#bytes + this.#socket.writableLength;
  }

  /** Appends output for the next {@link flush}. */
  add(text: Bytes): void {
    const last = this.#entries.at(-1);
    this.#bytes += text.length;
    if (last !== undefined && !last.isHeld && last.text.length + text.length <= WRITE_BYTES) {
      last.text += text;
      return;
    }
    this.#entries.push({ text, isHeld: false });
    if (this.#bytes > WRITE_BYTES) this.flush();
  }

  /** Holds a reply until `until` resolves. Sends `rejection` instead if it rejects. */
  addHeld(text: Bytes, until: Promise<void>, rejection: (reason: unknown) => Bytes): void {
    const entry: Entry = { text, isHeld: true };
    this.#entries.push(entry);
    this.#bytes += text.length;
    const release = (): void => {
      entry.isHeld = false;
      this.flush();
      this.#onReleased();
    };
    until.then(release, (reason: unknown) => {
      this.#bytes -= entry.text.length;
      entry.text = rejection(reason);
      this.#bytes += entry.text.length;
      release();
    });
  }

  /** Writes everything before the first held reply. */
  flush(): void {
    let count = 0;
    while (count < this.#entries.length && this.#entries[count]?.isHeld === false) count++;
    if (count === 0) return;
    let text = "";
    for (const entry of this.#entries.splice(0, count)) {
      if (text.length + entry.text.length > WRITE_BYTES) {
        this.#write(text);
        text = "";
      }
      text += entry.text;
    }
    this.#write(text);
  }

  #write(text: Bytes): void {
    if (text === "") return;
    this.#bytes -= text.length;
    if (this.#socket.writable) this.#socket.write(text, "latin1");
  }

  /** Whether everything was handed to the socket. */
  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }
}
