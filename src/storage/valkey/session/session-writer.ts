/**
 * Batches the small calls of one tick into one system call by corking the socket.
 *
 * At 200 calls in flight, this cuts client CPU per call from 2.8 to 1.7 µs. Large calls are flushed immediately.
 * Otherwise their replies would arrive together, and client and server would alternate instead of overlapping. A call
 * that is known to be alone is written without corking.
 */

import type { Call } from "../call/call.ts";
import { type PendingCall, takesSignal } from "../call/pending-call.ts";
import type { LibraryClient, LibraryStream } from "../client-types.ts";

/** Buffered size that triggers a flush before the tick ends. A multi-job operation reaches it. */
const FLUSH_BYTES_MIN = 512;

/** The same for step writes. Each job sends its own, so it takes about 25 to give the server as much work. */
const STEP_FLUSH_BYTES_MIN = 8192;

/** Writes to the socket of EchoMQ's own iovalkey, whose pinned version is known to accept a bare `Call`. */
export class SessionWriter {
  readonly #client: LibraryClient;
  readonly #soon: (action: () => void) => void;
  /** The socket that is corked now. */
  #corked: LibraryStream | undefined;
  readonly #release = (): void => {
    const stream = this.#corked;
    this.#corked = undefined;
    stream?.uncork();
  };

  constructor(client: LibraryClient, soon: (action: () => void) => void) {
    this.#client = client;
    this.#soon = soon;
    // Calls are byte strings. By now the library has written its login in UTF-8.
    client.on("connect", () => client.stream?.setDefaultEncoding("latin1"));
  }

  /** Writes a call. Returns false if nothing could be sent; the call cannot be reused. */
  write(call: Call): boolean {
    const { stream, status } = this.#client;
    if (status !== "ready" || stream === undefined || stream === null || !stream.writable || stream.writableEnded) {
      call.abandon();
      return false;
    }
    if (this.#corked === undefined && !call.isAlone) {
      this.#corked = stream;
      stream.cork();
      this.#soon(this.#release);
    }
    this.#client.sendCommand(call as never);
    if (this.#corked !== undefined && stream.writableLength >= flushBytesMin(call)) this.#release();
    // No known library queues a call in this state. If one does, make sure that it is never written.
    if (!call.isWritten && !call.isSettled) call.abandon();
    return call.isWritten;
  }
}

function flushBytesMin(call: Partial<PendingCall>): number {
  // Its `TURN` follows at once, and shares the write.
  if (takesSignal(call)) return Number.POSITIVE_INFINITY;
  return call.operation?.command === "SSAVE" ? STEP_FLUSH_BYTES_MIN : FLUSH_BYTES_MIN;
}
