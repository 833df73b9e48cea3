/**
 * Bounds the initial connection wait. The library keeps retrying, but a mistyped CLI address should fail quickly.
 */

import { readConnectionText } from "../../runtime/connection/connection-text.ts";
import { CliError } from "../cli-error.ts";
import type { Host } from "../host.ts";

/** Timeout for the first reply, in ms. */
const FIRST_REPLY_MS_MAX = 10_000;

/** Resolves when `ready` does, and rejects when `ready` does or takes too long. `url` is for the message. */
export async function firstReply(ready: Promise<void>, host: Host, url: string): Promise<void> {
  const given = new AbortController();
  const late = host.wait(FIRST_REPLY_MS_MAX, given.signal).then(() => {
    if (given.signal.aborted) return;
    const seconds = FIRST_REPLY_MS_MAX / 1000;
    throw new CliError("failed", `no server responded at ${safeUrl(url)} within ${seconds} s: is it running?`);
  });
  try {
    await Promise.race([ready, late]);
  } finally {
    given.abort();
  }
}

/** An address without its password. */
export function safeUrl(url: string): string {
  // Match up to the last @ before the path, because a password may contain an unescaped @.
  return readConnectionText(url).url.replace(/\/\/[^/?#]*@/, "//***@");
}
