/** Keeps a sandbox from losing what it wrote to stdout and stderr, or sent to its worker. */

/** Node.js has no public way to make a pipe synchronous. */
type Pipe = { setBlocking?(isBlocking: boolean): void } | undefined;

const CHANNEL = Object.getOwnPropertySymbols(process).find((key) => key.description === "kChannelHandle");

/** Makes writes to a pipe synchronous, as they are to a terminal, so that they survive a crash or a kill. */
export function unbufferOutput(): void {
  for (const stream of [process.stdout, process.stderr]) (Reflect.get(stream, "_handle") as Pipe)?.setBlocking?.(true);
}

/** Makes `send` wait for room in the channel to the worker, because a message queued in this process dies with it. */
export function unbuffered(send: () => void): void {
  const channel = CHANNEL && (Reflect.get(process, CHANNEL) as Pipe);
  channel?.setBlocking?.(true);
  try {
    send();
  } finally {
    // Reads share the channel, and must not block.
    channel?.setBlocking?.(false);
  }
}

/** Resolves when buffered output has been handed over. Threads always buffer it. */
export async function flushOutput(): Promise<void> {
  const buffering = [process.stdout, process.stderr].filter((stream) => stream.writableLength > 0);
  await Promise.all(buffering.map((stream) => new Promise((resolve) => stream.write("", resolve))));
}
