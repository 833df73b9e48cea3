/** Keeps a sandbox from losing what it wrote to stdout and stderr. */

/** Makes writes to a pipe synchronous, as they are to a terminal, so that they survive a crash or a kill. */
export function unbufferOutput(): void {
  for (const stream of [process.stdout, process.stderr]) {
    // Node.js has no public way to do this.
    const handle = Reflect.get(stream, "_handle") as { setBlocking?(isBlocking: boolean): void } | undefined;
    handle?.setBlocking?.(true);
  }
}

/** Resolves when buffered output has been handed over. Threads always buffer it. */
export async function flushOutput(): Promise<void> {
  const buffering = [process.stdout, process.stderr].filter((stream) => stream.writableLength > 0);
  await Promise.all(buffering.map((stream) => new Promise((resolve) => stream.write("", resolve))));
}
