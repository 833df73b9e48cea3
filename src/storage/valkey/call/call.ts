/**
 * A lightweight replacement for the client library's command object.
 *
 * It omits key prefixes, transformers and promises (36 µs of client CPU instead of 112, with 300 arguments).
 *
 * Invariant: **a call is written at most once.** If a library resends a written or abandoned call, it writes `PING`,
 * which preserves reply order. Only the dispatcher retries, with a new call.
 */

import type { Reply } from "../../../core/engine/engine.ts";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import { callBytes } from "./call-bytes.ts";

/** Receives the outcome of a call. */
export interface CallOwner {
  onReply(call: Call, reply: Reply): void;
  /** The server replied with the error `text`. */
  onErrorReply(call: Call, text: Bytes): void;
  /** The library dropped the call without a reply. */
  onLost(call: Call, cause: unknown): void;
}

/** A command's name and constant arguments, encoded once. */
export interface CallHead {
  /** The command name in lowercase, as the libraries expect. */
  readonly name: string;
  /** The script's digest, which follows the name. */
  readonly sha?: string;
  /** The RESP-encoded leading parts. */
  readonly bytes: Bytes;
  /** How many parts `bytes` holds. */
  readonly parts: number;
  /** Whether a key count and keys follow, as in `EVALSHA`. */
  readonly isScript: boolean;
}

/** Written instead of a call that was already sent or abandoned. */
const NOTHING = "*1\r\n$4\r\nPING\r\n";

const NO_KEYS: readonly Bytes[] = [];

/** The head of a plain command, which has no script. */
export function commandHead(name: Bytes): CallHead {
  return { name: name.toLowerCase(), bytes: encoded([name]), parts: 1, isScript: false };
}

/** Builds the head that calls a script by its SHA. */
export function scriptHead(sha: string, isReadonly: boolean): CallHead {
  const name = isReadonly ? "EVALSHA_RO" : "EVALSHA";
  return { name: name.toLowerCase(), sha, bytes: encoded([name, sha]), parts: 2, isScript: true };
}

/** The head of a native command. Keys follow as for a script. */
export function nativeHead(command: string): CallHead {
  const name = `EMQ.${command}`;
  return { name: name.toLowerCase(), bytes: encoded([name]), parts: 1, isScript: true };
}

/** Encodes parts as consecutive RESP bulk strings. */
function encoded(parts: readonly Bytes[]): Bytes {
  return parts.map((part) => `$${part.length}\r\n${part}\r\n`).join("");
}

/** A call's command, keys and arguments. */
export interface CallContent {
  readonly head: CallHead;
  readonly keys?: readonly Bytes[];
  readonly args: readonly Bytes[];
}

/** A command in flight. Apart from `owner`, undocumented public members exist for the client libraries. */
export class Call {
  readonly name: string;
  readonly args: readonly Bytes[];
  readonly promise = undefined;
  readonly isTraced = true;
  readonly inTransaction = false;
  readonly pipelineIndex = undefined;

  /** Until the call is written, the dispatcher may replace the digest (script-generation.ts). */
  head: CallHead;
  readonly keys: readonly Bytes[];
  readonly owner: CallOwner;
  /** Whether the call was written to a socket. */
  isWritten = false;
  /** Whether no other call is expected in this tick, so that waiting to share a write would only delay it. */
  isAlone = false;
  /** Whether the call has ended. No callback runs afterwards. */
  isSettled = false;

  constructor(owner: CallOwner, content: CallContent) {
    this.head = content.head;
    this.name = content.head.name;
    this.args = content.args;
    this.keys = content.keys ?? NO_KEYS;
    this.owner = owner;
  }

  /** Abandons the call without notifying its owner. */
  abandon(): void {
    this.isSettled = true;
  }

  /** Returns the bytes to write. Libraries may call this again after a reconnect. */
  toWritable(): Bytes | Uint8Array {
    if (this.isWritten || this.isSettled) return NOTHING;
    this.isWritten = true;
    return callBytes(this);
  }

  // Tracing wraps these two and calls them without `this`.
  resolve = (reply: Reply): void => {
    if (this.isSettled) return;
    this.isSettled = true;
    this.owner.onReply(this, reply);
  };

  reject = (error: unknown): void => {
    if (this.isSettled) return;
    this.isSettled = true;
    const text = rejectionText(error);
    if (text === undefined) this.owner.onLost(this, error);
    else this.owner.onErrorReply(this, text);
  };

  // No-ops: the library must not manage this call's timeout, tracing, key positions or reply format.
  setTimeout(): void {}
  setBlockingTimeout(): void {}
  extractBlockingTimeout(): undefined {}
  setReplyContext(): void {}
  getSlot(): null {
    return null;
  }
  getKeys(): readonly Bytes[] {
    return this.keys;
  }
}

/** Returns the server's error text, or `undefined` if the error came from the library. */
export function rejectionText(error: unknown): Bytes | undefined {
  if (!(error instanceof Error) || !isReplyError(error)) return undefined;
  const { name = "", args = [] } = (error as { command?: { name?: string; args?: readonly string[] } }).command ?? {};
  if (!/^(?:auth|hello)$/i.test(name) || error.message.startsWith("WRONGPASS invalid username-password"))
    return bytesOf(error.message);
  // A server that lacks the command repeats the start of its arguments, and a proxy may quote the password.
  const password = (/^auth$/i.test(name) ? args.at(-1) : args[3]) ?? "";
  const text = error.message.replace(/,? with args beginning with.*/s, "");
  // The first word is the error's class, which a short password must not change.
  return bytesOf(password === "" ? text : text.replace(/ .*/s, (rest) => rest.replaceAll(password, "***")));
}

/**
 * Minifiers rename the class, and with it the error. The libraries also attach `command` to every error reply, and
 * otherwise only to aborted pipelines, which EchoMQ does not use.
 */
function isReplyError(error: Error): boolean {
  return error.name === "ReplyError" || "command" in error;
}
