/**
 * The interface to a single server or a cluster. A site owns the sockets and reports their state. The engine owns
 * pending calls and subscriptions.
 */

import type { EntryHandle, EntryListener, WakeHandle, WakeListener } from "../../core/engine/engine.ts";
import type { Ports } from "../../core/engine/ports.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import type { EchoMQError } from "../../protocol/errors.ts";
import type { Dispatcher } from "./call/dispatch.ts";
import type { DurableWrites } from "./durability/durable-writes.ts";
import type { RunCommand } from "./fence.ts";
import type { Subscriber } from "./subscriber.ts";

/** Dependencies and callbacks of a {@link Site}. */
export interface SiteOptions {
  readonly ports: Ports;
  /** The `XREAD` timeout in ms. The `BLPOP` timeout is a multiple of it. */
  readonly heartbeatMs: number;
  readonly dispatcher: Dispatcher;
  /** Notified of each command session when `durability` is set. */
  readonly durableWrites: DurableWrites | undefined;
  readonly subscriber: Subscriber;
  /** The protocol version that `fence` expects. */
  readonly wireVersion: string;
  /** Runs the version check on a new session. Rejects like `passFence`. */
  readonly fence: (runCommand: RunCommand) => Promise<void>;
  /** Checks that the server is supported. `fenced` is the session's version check, unless that has passed already. */
  readonly inspect: (runCommand: RunCommand, fenced?: Promise<void>) => Promise<void>;
  /** Starts to check whether the server has restarted empty. `address` is that of a cluster primary. */
  readonly checkRestart: (runCommand: RunCommand, address?: string) => void;
  /** Probes each new session for the native module and its eviction policy, and again after cluster slots move. */
  readonly probe: (runCommand: RunCommand) => Promise<void>;
  /** The result of {@link Site.isUp} may have changed. */
  readonly onChange: () => void;
  /** The connection failed permanently. */
  readonly onFinal: (error: EchoMQError) => void;
}

/**
 * Part of a cluster: the owner of one hash slot, any primary or every primary. All are the same for a single server.
 */
export type Scope = number | "any" | "every";

/** The sockets of an engine. */
export interface Site {
  /** Whether commands can be sent to `scope`. */
  isUp(scope: Scope): boolean;
  /** Why there is no connection to `scope`, for messages; `undefined` when nothing has failed yet. */
  causeOf(scope: Scope): unknown;
  /** Starts connecting. Called once. */
  start(): void;
  /** Reconnects, because a read-only server may no longer be the primary. */
  renew(): void;
  /**
   * Reconnects the sockets that may have died while the process was frozen, and returns whether a command socket was
   * among them. It does nothing while a worker or stream reader is listening: the renewal of a lease must not wait for
   * a reconnect, because the event loop may be blocked again first.
   */
  replaceIfFrozen(): boolean;
  /** Opens the Pub/Sub socket. Idempotent. */
  startSubscriber(): void;
  /** One command runner per primary; absent for a single server. Rejects if a primary is unreachable. */
  primaries?(): readonly RunCommand[];
  /** The address of a slot's primary, or an empty string if it has none; absent for a single server. */
  ownerOf?(slot: number): string;
  /** Registers a wake list listener; see `Engine.listenForWake`. */
  listen(key: Bytes, listener: WakeListener): WakeHandle;
  /** Registers a stream listener; see `Engine.listenForEntries`. */
  listenForEntries(key: Bytes, listener: EntryListener): EntryHandle;
  /** Stops all blocking reads. Call it while commands can still be sent. */
  endWaits(): Promise<void>;
  /** Closes all sockets and waits for them. */
  close(): Promise<void>;
}
