/** Copies a sandbox's output to the worker's own stream, where log collectors may have wrapped `write`. */

import type { Readable, Writable } from "node:stream";

/** How far the target may fall behind before the sandbox has to wait. */
const BUFFERED_BYTES_MAX = 16 * 2 ** 20;

/** A read of this size was probably cut in the middle of a line. */
const FULL_READ_BYTES = 65_536;

const LINE_FEED = 10;

/** Unlike `pipe`, it keeps reading while the target is slow, so that a sandbox can exit without losing output. */
export function forwardOutput(source: Readable, target: Writable): void {
  let rest: Uint8Array = new Uint8Array();
  const write = (bytes: Uint8Array): void => {
    if (bytes.length === 0) return;
    target.write(bytes, (error) => {
      // As with console.log, a closed target must not end the process.
      if (error && target.listenerCount("error") === 0) target.once("error", () => {});
      source.resume();
    });
    if (target.writableLength > BUFFERED_BYTES_MAX) source.pause();
  };
  source.on("data", (chunk: Uint8Array) => {
    // Holding back a cut line keeps other sandboxes from writing into it.
    const end = (chunk.length >= FULL_READ_BYTES ? chunk.lastIndexOf(LINE_FEED) + 1 : 0) || chunk.length;
    write(rest);
    write(chunk.subarray(0, end));
    rest = chunk.subarray(end);
  });
  source.on("end", () => write(rest)).on("error", () => write(rest));
}
