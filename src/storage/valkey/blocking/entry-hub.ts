/**
 * Shares one blocking socket among an engine's stream readers.
 *
 * It runs `XREAD BLOCK` from each stream's lowest armed ID and only notifies readers. They fetch entries and track
 * positions themselves, so a lost reply loses nothing and any group can share it. The command times out each heartbeat
 * interval, and is interrupted when the stream set changes (unblocker.ts).
 */

import type { EntryHandle, EntryListener, Reply } from "../../../core/engine/engine.ts";
import type { Ports, Timer } from "../../../core/engine/ports.ts";
import { errorFromReply, errorPrefix, isBusyPrefix } from "../../../core/engine/rejection.ts";
import { LogThrottle } from "../../../core/support/log-throttle.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { Call, type CallOwner, commandHead } from "../call/call.ts";
import type { Session } from "../client-types.ts";
import type { RunCommand } from "../fence.ts";
import { BlockingSocket } from "./blocking-socket.ts";
import { RejectedKeys } from "./rejected-keys.ts";

/** How long a wait continues without armed readers, in ms. Rearming within it avoids an `UNBLOCK`. */
const DISARM_MS = 10;

const XREAD = commandHead("XREAD");

/** Dependencies of {@link EntryHub}. */
export interface EntryHubOptions {
  readonly ports: Ports;
  /** The `XREAD` timeout in ms, at least 1. */
  readonly heartbeatMs: number;
  /** Opens the blocking socket. Called at the first `arm`; calling it again does nothing. */
  readonly start: () => void;
  /** Runs a command on the command socket. */
  readonly run: RunCommand;
  /** Called on a cluster routing error: the streams have moved or have no owner. */
  readonly onRedirect?: (text: Bytes) => void;
  /** Asks for one socket per key, because this server cannot share one. Returns whether that changed anything. */
  readonly separate?: () => boolean;
}

/** One blocking socket for all streams. */
export class EntryHub implements CallOwner {
  readonly #options: EntryHubOptions;
  readonly #armed = new Map<Bytes, Set<Registration>>();
  readonly #registrations = new Set<Registration>();
  readonly #rejected: RejectedKeys;
  /** Its wait holds the start ID of each stream. */
  readonly #socket: BlockingSocket<ReadonlyMap<Bytes, Bytes>>;
  readonly #logThrottle: LogThrottle;
  #disarmTimer: Timer | undefined;

  constructor(options: EntryHubOptions) {
    const { run, ports } = options;
    const { clock } = ports;
    this.#options = options;
    this.#logThrottle = new LogThrottle(clock);
    this.#rejected = new RejectedKeys({ clock, run, probe: "XLEN", onOver: () => this.#socket.planUpdate() });
    this.#socket = new BlockingSocket({
      ports,
      run,
      backoffMs: options.heartbeatMs,
      update: () => this.#update(),
      onForbidden: () => options.separate?.(),
    });
  }

  /** Registers a stream listener; see `Engine.listenForEntries`. */
  listen(key: Bytes, listener: EntryListener): EntryHandle {
    const registration = new Registration(key, listener);
    this.#registrations.add(registration);
    return {
      arm: (after) => this.#arm(registration, after),
      disarm: () => this.#disarm(registration),
      close: () => {
        registration.isClosed = true;
        this.#disarm(registration);
        this.#registrations.delete(registration);
        return Promise.resolve();
      },
    };
  }

  /** Reads a new session's client ID, if the server permits it. */
  prepare(runCommand: RunCommand): Promise<void> {
    return this.#socket.identify(runCommand, "streams");
  }

  onUp(session: Session): void {
    if (this.#socket.identity === undefined) this.#options.separate?.();
    this.#socket.onUp(session);
  }

  onDown(): void {
    this.#socket.onDown();
    if (this.#socket.isClosed) return;
    for (const registration of this.#registrations) this.#notify(() => registration.listener.onLost());
  }

  /** Stops waiting. Resolves when `XREAD` returns, or after a short timeout. */
  close(): Promise<void> {
    this.#armed.clear();
    this.#disarmTimer?.cancel();
    return this.#socket.close();
  }

  onReply(_call: Call, reply: Reply): void {
    const grown = keysOf(reply);
    this.#socket.endWait();
    for (const key of grown) this.#deliver(key);
    this.#socket.planUpdate();
  }

  onErrorReply(_call: Call, text: Bytes): void {
    const keys = [...(this.#socket.wait?.keys() ?? [])];
    this.#socket.endWait();
    const word = errorPrefix(text);
    if (word === "CROSSSLOT" && this.#options.separate?.() === true) return this.#socket.planUpdate();
    this.#socket.fail();
    if (this.#options.onRedirect !== undefined && isBusyPrefix(word)) return this.#options.onRedirect(text);
    if (this.#logThrottle.shouldLog(word)) {
      const code = errorFromReply(text).code;
      this.#options.ports.logger.warn(`The blocking stream read failed: ${textOf(text)}`, { code });
    }
    if (!isBusyPrefix(word)) this.#rejected.find(keys);
  }

  onLost(): void {
    // Listeners are notified when the link reports the session's end.
    this.#socket.fail();
  }

  #arm(registration: Registration, after: Bytes): void {
    if (this.#socket.isClosed || registration.isClosed) return;
    registration.after = after;
    const others = this.#armed.get(registration.key);
    if (others === undefined) this.#armed.set(registration.key, new Set([registration]));
    else others.add(registration);
    this.#options.start();
    this.#socket.planUpdate();
  }

  #disarm(registration: Registration): void {
    const others = this.#armed.get(registration.key);
    if (others?.delete(registration) !== true || others.size > 0) return;
    this.#armed.delete(registration.key);
    if (this.#socket.wait?.has(registration.key) !== true || this.#disarmTimer !== undefined) return;
    const over = (): void => {
      this.#disarmTimer = undefined;
      if ([...(this.#socket.wait?.keys() ?? [])].some((key) => !this.#armed.has(key))) this.#socket.interrupt();
    };
    this.#disarmTimer = this.#options.ports.clock.after(DISARM_MS, over, { background: true });
  }

  #update(): void {
    const { wait, isClosed, isUsable } = this.#socket;
    if (isClosed) return;
    if (wait !== undefined) {
      if (this.#mustInterrupt(wait)) this.#socket.interrupt();
      return;
    }
    if (!isUsable) return;
    const afters = this.#usableStreams();
    if (afters.size === 0) return;
    const blockMs = String(Math.max(1, Math.round(this.#options.heartbeatMs)));
    const args = ["COUNT", "1", "BLOCK", blockMs, "STREAMS", ...afters.keys(), ...afters.values()];
    this.#socket.send(afters, new Call(this, { head: XREAD, args }));
  }

  /** Whether the running command misses an armed stream or ID. */
  #mustInterrupt(afters: ReadonlyMap<Bytes, Bytes>): boolean {
    for (const [key, registrations] of this.#armed) {
      if (this.#rejected.has(key)) continue;
      const after = afters.get(key);
      if (after === undefined || isAbove(after, lowest(registrations))) return true;
    }
    return false;
  }

  #usableStreams(): Map<Bytes, Bytes> {
    this.#rejected.review();
    const afters = new Map<Bytes, Bytes>();
    for (const [key, registrations] of this.#armed)
      if (!this.#rejected.has(key)) afters.set(key, lowest(registrations));
    return afters;
  }

  #deliver(key: Bytes): void {
    const registrations = this.#armed.get(key);
    this.#armed.delete(key);
    for (const registration of registrations ?? [])
      if (!registration.isClosed) this.#notify(() => registration.listener.onEntry());
  }

  #notify(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#options.ports.logger.error("A stream listener threw an error.", { error });
    }
  }
}

/** A reader's registration on a stream. Only the hub writes its fields. */
class Registration {
  readonly key: Bytes;
  readonly listener: EntryListener;
  after: Bytes = "0-0";
  isClosed = false;

  constructor(key: Bytes, listener: EntryListener) {
    this.key = key;
    this.listener = listener;
  }
}

/** Returns the stream keys in an `XREAD` reply: a list of pairs in RESP2, or a flattened map in RESP3. */
function keysOf(reply: Reply): Bytes[] {
  if (!Array.isArray(reply)) return [];
  const parts = reply as readonly Reply[];
  if (Array.isArray(parts[0])) return parts.map((pair) => String((pair as readonly Reply[])[0]));
  return parts.filter((_, at) => at % 2 === 0).map(String);
}

function lowest(registrations: Iterable<Registration>): Bytes {
  let low: Bytes | undefined;
  for (const { after } of registrations) if (low === undefined || isAbove(low, after)) low = after;
  return low ?? "0-0";
}

/** Whether one stream ID is greater than another. Both must be in canonical form. */
function isAbove(one: Bytes, other: Bytes): boolean {
  const [ms = 0, seq = 0] = one.split("-").map(Number);
  const [otherMs = 0, otherSeq = 0] = other.split("-").map(Number);
  return ms > otherMs || (ms === otherMs && seq > otherSeq);
}
