/**
 * Bounds the initial connection wait. The library keeps retrying, but a mistyped CLI address should fail quickly.
 */

import { readConnectionText } from "../../runtime/connection/connection-text.ts";
import { CliError } from "../cli-error.ts";
import type { Host } from "../host.ts";

/** Timeout for the first reply, in ms. */
export const FIRST_REPLY_MS_MAX = 10_000;

/** Options for the connection wait. */
export interface FirstReplyOptions {
  readonly host: Host;
  /** The address, for the message. */
  readonly url: string;
  /** Cancels the wait without an error. */
  readonly signal?: AbortSignal;
  /** Default {@link FIRST_REPLY_MS_MAX}. */
  readonly timeoutMs?: number;
}

/** Resolves when `ready` does or the signal fires; rejects when `ready` does or takes too long. */
export async function firstReply(ready: Promise<void>, options: FirstReplyOptions): Promise<void> {
  const { host, url, signal, timeoutMs = FIRST_REPLY_MS_MAX } = options;
  const given = new AbortController();
  const giveUp = signal === undefined ? given.signal : AbortSignal.any([given.signal, signal]);
  const late = host.wait(timeoutMs, giveUp).then(() => {
    if (giveUp.aborted) return;
    throw new CliError("failed", `no server responded at ${safeUrl(url)} within ${timeoutMs / 1000} s: is it running?`);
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
