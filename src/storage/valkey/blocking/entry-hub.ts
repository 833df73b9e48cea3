/**
 * Shares one blocking socket among an engine's stream readers.
 *
 * It runs `XREAD BLOCK` from each stream's lowest armed ID and only notifies readers. They fetch entries and track
 * positions themselves, so a lost reply loses nothing and any group can share it. The command times out each heartbeat
 * interval, and is interrupted when the stream set changes (unblocker.ts).
 */

import type { EntryHandle, EntryListener, Reply } from "../../../core/engine/engine.ts";
import type { Ports, Timer } from "../../../core/engine/ports.ts";
import { isBusyWord, refusalError, refusalWord } from "../../../core/engine/refusal.ts";
import { LogThrottle } from "../../../core/support/log-throttle.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { Call, type CallOwner, commandHead } from "../call/call.ts";
import type { Session } from "../client-types.ts";
import type { Ask } from "../fence.ts";
import { RefusedKeys } from "./refused-keys.ts";
import { Unblocker } from "./unblocker.ts";

/** How long a wait continues without armed readers, in ms. Rearming within it avoids an `UNBLOCK`. */
const DISARM_MS = 10;

/** How long closing waits for `XREAD` to return, in ms. */
const CLOSE_MS_MAX = 300;

const XREAD = commandHead("XREAD");

/** Dependencies of {@link EntryHub}. */
export interface EntryHubOptions {
  readonly ports: Ports;
  /** The `XREAD` timeout in ms, at least 1. */
  readonly beatMs: number;
  /** Opens the blocking socket. Called at the first `arm`; calling it again does nothing. */
  readonly start: () => void;
  /** Runs a command on the command socket. */
  readonly run: Ask;
  /** Called on a cluster routing error: the streams have moved or have no owner. */
  readonly onRedirect?: (text: Bytes) => void;
  /** Asks for one socket per key, because this server cannot share one. Returns whether that changed anything. */
  readonly separate?: () => boolean;
}

/** The `XREAD` in flight, with its start ID for each stream. */
interface Flight {
  readonly afters: ReadonlyMap<Bytes, Bytes>;
  isInterrupted: boolean;
}

/** One blocking socket for all streams. */
export class EntryHub implements CallOwner {
  readonly #options: EntryHubOptions;
  readonly #armed = new Map<Bytes, Set<Place>>();
  readonly #places = new Set<Place>();
  readonly #refused: RefusedKeys;
  readonly #unblocker: Unblocker;
  readonly #logThrottle: LogThrottle;
  #session: Session | undefined;
  #id: Bytes | undefined;
  #flight: Flight | undefined;
  #isStepPlanned = false;
  #disarmTimer: Timer | undefined;
  #pauseTimer: Timer | undefined;
  #isClosed = false;
  #onIdle: (() => void) | undefined;

  constructor(options: EntryHubOptions) {
    const { run, ports } = options;
    const { clock } = ports;
    this.#options = options;
    this.#logThrottle = new LogThrottle(clock);
    this.#refused = new RefusedKeys({ clock, run, probe: "XLEN", onOver: () => this.#plan() });
    this.#unblocker = new Unblocker({ clock, run, idOf: () => this.#id, onForbidden: () => options.separate?.() });
  }

  /** Registers a stream listener; see `Engine.listenForEntries`. */
  listen(key: Bytes, listener: EntryListener): EntryHandle {
    const place = new Place(key, listener);
    this.#places.add(place);
    return {
      arm: (after) => this.#arm(place, after),
      disarm: () => this.#disarm(place),
      close: () => {
        place.isClosed = true;
        this.#disarm(place);
        this.#places.delete(place);
        return Promise.resolve();
      },
    };
  }

  /** Reads a new session's client ID, if the server permits it. */
  async prepare(ask: Ask): Promise<void> {
    const name = `echomq:${this.#options.ports.processName}:streams`.replace(/[^\x21-\x7e]/g, "_");
    const [, id] = await Promise.all([
      ask(["CLIENT", "SETNAME", name]).catch(() => null),
      ask(["CLIENT", "ID"]).catch(() => null),
    ]);
    this.#id = id === null ? undefined : String(id);
  }

  onUp(session: Session): void {
    this.#session = session;
    if (this.#id === undefined) this.#options.separate?.();
    this.#pauseTimer?.cancel();
    this.#pauseTimer = undefined;
    this.#plan();
  }

  onDown(): void {
    this.#session = undefined;
    this.#flightOver();
    if (this.#isClosed) return;
    for (const place of this.#places) this.#notify(() => place.listener.onLost());
  }

  /** Stops waiting. Resolves when `XREAD` returns, or after {@link CLOSE_MS_MAX}. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#armed.clear();
    this.#disarmTimer?.cancel();
    this.#pauseTimer?.cancel();
    if (this.#flight === undefined) return;
    await new Promise<void>((resolve) => {
      const timer = this.#options.ports.clock.after(CLOSE_MS_MAX, resolve);
      this.#onIdle = () => {
        timer.cancel();
        resolve();
      };
      this.#interrupt();
    });
    this.#flightOver();
  }

  onReply(_call: Call, reply: Reply): void {
    const grown = keysOf(reply);
    this.#flightOver();
    for (const key of grown) this.#deliver(key);
    this.#plan();
  }

  onRefusal(_call: Call, text: Bytes): void {
    const keys = [...(this.#flight?.afters.keys() ?? [])];
    this.#flightOver();
    const word = refusalWord(text);
    if (word === "CROSSSLOT" && this.#options.separate?.() === true) return this.#plan();
    this.#pause();
    if (this.#options.onRedirect !== undefined && isBusyWord(word)) return this.#options.onRedirect(text);
    if (this.#logThrottle.shouldLog(word)) {
      const code = refusalError(text).code;
      this.#options.ports.logger.warn(`The blocking stream read failed: ${textOf(text)}`, { code });
    }
    if (!isBusyWord(word)) this.#refused.find(keys);
  }

  onLost(): void {
    // Listeners are notified when the link reports the session's end.
    this.#flightOver();
    this.#pause();
  }

  #arm(place: Place, after: Bytes): void {
    if (this.#isClosed || place.isClosed) return;
    place.after = after;
    const others = this.#armed.get(place.key);
    if (others === undefined) this.#armed.set(place.key, new Set([place]));
    else others.add(place);
    this.#options.start();
    this.#plan();
  }

  #disarm(place: Place): void {
    const others = this.#armed.get(place.key);
    if (others?.delete(place) !== true || others.size > 0) return;
    this.#armed.delete(place.key);
    if (this.#flight?.afters.has(place.key) !== true || this.#disarmTimer !== undefined) return;
    const over = (): void => {
      this.#disarmTimer = undefined;
      const flight = this.#flight;
      if (flight !== undefined && [...flight.afters.keys()].some((key) => !this.#armed.has(key))) this.#interrupt();
    };
    this.#disarmTimer = this.#options.ports.clock.after(DISARM_MS, over, { background: true });
  }

  /** Schedules one coalesced update of the wait. */
  #plan(): void {
    if (this.#isStepPlanned) return;
    this.#isStepPlanned = true;
    this.#options.ports.soon(() => {
      this.#isStepPlanned = false;
      this.#step();
    });
  }

  #step(): void {
    if (this.#isClosed) return;
    if (this.#flight !== undefined) {
      if (this.#mustInterrupt(this.#flight)) this.#interrupt();
      return;
    }
    if (this.#session === undefined || this.#pauseTimer !== undefined) return;
    const afters = this.#goodStreams();
    if (afters.size > 0) this.#fly(afters, this.#session);
  }

  /** Whether the running command misses an armed stream or ID. */
  #mustInterrupt({ afters }: Flight): boolean {
    for (const [key, places] of this.#armed) {
      if (this.#refused.has(key)) continue;
      const after = afters.get(key);
      if (after === undefined || isAbove(after, lowest(places))) return true;
    }
    return false;
  }

  #goodStreams(): Map<Bytes, Bytes> {
    this.#refused.review();
    const afters = new Map<Bytes, Bytes>();
    for (const [key, places] of this.#armed) if (!this.#refused.has(key)) afters.set(key, lowest(places));
    return afters;
  }

  #fly(afters: ReadonlyMap<Bytes, Bytes>, session: Session): void {
    this.#flight = { afters, isInterrupted: false };
    const beat = String(Math.max(1, Math.round(this.#options.beatMs)));
    const args = ["COUNT", "1", "BLOCK", beat, "STREAMS", ...afters.keys(), ...afters.values()];
    if (!session.send(new Call(this, { head: XREAD, args }))) this.onLost();
  }

  #flightOver(): void {
    this.#flight = undefined;
    this.#onIdle?.();
    this.#onIdle = undefined;
  }

  #deliver(key: Bytes): void {
    const places = this.#armed.get(key);
    this.#armed.delete(key);
    for (const place of places ?? []) if (!place.isClosed) this.#notify(() => place.listener.onEntry());
  }

  #interrupt(): void {
    const flight = this.#flight;
    if (flight === undefined || flight.isInterrupted || !this.#unblocker.isAllowed) return;
    flight.isInterrupted = true;
    this.#unblocker.unblock(() => this.#flight === flight);
  }

  /** Backs off for one heartbeat to avoid a hot loop. */
  #pause(): void {
    if (this.#pauseTimer !== undefined || this.#isClosed) return;
    const over = (): void => {
      this.#pauseTimer = undefined;
      this.#plan();
    };
    this.#pauseTimer = this.#options.ports.clock.after(this.#options.beatMs, over, { background: true });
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
class Place {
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

function lowest(places: Iterable<Place>): Bytes {
  let low: Bytes | undefined;
  for (const { after } of places) if (low === undefined || isAbove(low, after)) low = after;
  return low ?? "0-0";
}

/** Whether one stream ID is greater than another. Both must be in canonical form. */
function isAbove(one: Bytes, other: Bytes): boolean {
  const [ms = 0, seq = 0] = one.split("-").map(Number);
  const [otherMs = 0, otherSeq = 0] = other.split("-").map(Number);
  return ms > otherMs || (ms === otherMs && seq > otherSeq);
}
