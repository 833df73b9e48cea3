/**
 * Shares one `BLPOP` socket among the listeners of a group of queues (docs/protocol/wake.md). The command is
 * interrupted when the set of armed lists changes (unblocker.ts).
 *
 * A token is never lost: it goes to the longest-waiting listener, then any open one, then a closing one, or is put
 * back. Nothing is delivered after `close` resolves.
 *
 * A disconnect may lose a token, so all listeners are notified. After reconnecting, the old connection is killed by ID
 * so that it cannot take another.
 *
 * A wait lasts several heartbeats. If several lists share it and it cannot be interrupted (no `CLIENT UNBLOCK` or
 * client ID), it lasts one, which bounds the added latency.
 */

import type { Reply, WakeHandle, WakeListener } from "../../../core/engine/engine.ts";
import type { Ports, Timer } from "../../../core/engine/ports.ts";
import { isBusyWord, refusalError, refusalWord } from "../../../core/engine/refusal.ts";
import { LogThrottle } from "../../../core/support/log-throttle.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { Call, type CallOwner, commandHead } from "../call/call.ts";
import type { Session } from "../client-types.ts";
import type { Ask } from "../fence.ts";
import { WAIT_MS_MAX } from "../session/link.ts";
import { RefusedKeys } from "./refused-keys.ts";
import { Unblocker } from "./unblocker.ts";

/** How long a list stays in the wait without armed listeners, in ms. Rearming within it avoids a `CLIENT UNBLOCK`. */
const DISARM_MS = 10;

/** Heartbeats that a wait normally lasts. */
const BEATS_PER_WAIT = 15;

/** How long closing waits for `BLPOP` to return, in ms. */
const CLOSE_MS_MAX = 300;

const BLPOP = commandHead("BLPOP");

/** Dependencies of {@link WakeHub}. */
export interface WakeHubOptions {
  readonly ports: Ports;
  /** The listeners' polling interval, 1 to 5000 ms. */
  readonly beatMs: number;
  /** Opens the blocking socket. Called at the first `arm`; calling it again does nothing. */
  readonly start: () => void;
  /** Runs a command on the command socket. */
  readonly run: Ask;
  /** Called on a cluster routing error. Without this callback, such errors are ordinary failures. */
  readonly onRedirect?: (text: Bytes) => void;
  /** Asks for one socket per key, because this server cannot share one. Returns whether that changed anything. */
  readonly separate?: () => boolean;
  /** A read-only server rejected `BLPOP`, which is a write. The connection may point to the wrong server. */
  readonly onReadonly?: () => void;
  /** Shared by the hubs of one server. */
  readonly logThrottle?: LogThrottle;
}

/** The `BLPOP` in flight. */
interface Flight {
  readonly keys: ReadonlySet<Bytes>;
  readonly session: Session;
  /** Whether it is being unblocked early. */
  isInterrupted: boolean;
}

/** One blocking socket for the wake lists of a group. */
export class WakeHub implements CallOwner {
  readonly #options: WakeHubOptions;
  readonly #places = new Map<Bytes, Place[]>();
  /** Armed lists, most recently served last, to prevent starvation. */
  readonly #armedKeys = new Set<Bytes>();
  /** Closing handles that are waiting for `BLPOP` to return. */
  readonly #leaving = new Set<Place>();
  readonly #refused: RefusedKeys;
  readonly #unblocker: Unblocker;
  #session: Session | undefined;
  #identity: { readonly id: Bytes; readonly name: Bytes } | undefined;
  #lostIdentity: { readonly id: Bytes; readonly name: Bytes } | undefined;
  #flight: Flight | undefined;
  #armCount = 0;
  #isStepPlanned = false;
  #isDisarmOver = false;
  #disarmTimer: Timer | undefined;
  #pauseTimer: Timer | undefined;
  #isClosed = false;
  #onIdle: (() => void) | undefined;
  readonly #logThrottle: LogThrottle;

  constructor(options: WakeHubOptions) {
    const { run, ports } = options;
    const { clock, logger } = ports;
    this.#options = options;
    this.#logThrottle = options.logThrottle ?? new LogThrottle(clock);
    this.#refused = new RefusedKeys({ clock, run, probe: "LLEN", onOver: () => this.#plan() });
    this.#unblocker = new Unblocker({
      clock,
      run,
      idOf: () => this.#identity?.id,
      onForbidden: ({ message, code }) => {
        options.separate?.();
        if (this.#logThrottle.shouldLog(message))
          logger.info(`Blocking waits cannot be interrupted before the next heartbeat: ${message}`, { code });
      },
    });
  }

  /** Registers a wake list listener; see `Engine.listenForWake`. */
  listen(key: Bytes, listener: WakeListener): WakeHandle {
    const place = new Place(key, listener, this);
    const places = this.#places.get(key);
    if (places === undefined) this.#places.set(key, [place]);
    else places.push(place);
    return place;
  }

  /** Names a new session and reads its client ID, if the server permits it. */
  async prepare(ask: Ask): Promise<void> {
    const { ports } = this.#options;
    const name = `echomq:${ports.processName}:${Math.floor(ports.random() * 2 ** 32).toString(36)}:blocking`;
    const safeName = name.replace(/[^\x21-\x7e]/g, "_");
    const [, id] = await Promise.all([
      ask(["CLIENT", "SETNAME", safeName]).catch(() => null),
      ask(["CLIENT", "ID"]).catch(() => null),
    ]);
    this.#identity = id === null ? undefined : { id: String(id), name: safeName };
  }

  onUp(session: Session): void {
    this.#session = session;
    if (this.#identity === undefined) this.#options.separate?.();
    this.#pauseTimer?.cancel();
    this.#pauseTimer = undefined;
    const lost = this.#lostIdentity;
    this.#lostIdentity = undefined;
    // Failure is ignored: the server eventually detects the dead connection.
    if (lost !== undefined) this.#kill(lost).catch(() => {});
    this.#plan();
  }

  onDown(): void {
    this.#session = undefined;
    this.#lostIdentity = this.#identity;
    this.#flightOver();
    if (this.#isClosed) return;
    for (const places of this.#places.values()) {
      for (const place of places) if (!place.isClosed) this.#notify(() => place.listener.onLost());
    }
  }

  /**
   * Stops waiting. Resolves once `BLPOP` has returned and any token it took is pushed back, or after
   * {@link CLOSE_MS_MAX}.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#armedKeys.clear();
    this.#disarmTimer?.cancel();
    this.#pauseTimer?.cancel();
    if (this.#flight !== undefined) {
      await new Promise<void>((resolve) => {
        const timer = this.#options.ports.clock.after(CLOSE_MS_MAX, resolve);
        this.#onIdle = () => {
          timer.cancel();
          resolve();
        };
        this.#interrupt();
      });
    }
    this.#flightOver();
  }

  /** Whether a token would reach this handle without delay. */
  reaches({ key, isArmed }: Place): boolean {
    if (this.#session === undefined || this.#pauseTimer !== undefined || this.#refused.has(key)) return false;
    return !isArmed || this.#flight?.keys.has(key) !== false;
  }

  armed(place: Place): void {
    if (this.#isClosed) return;
    place.armedAt = ++this.#armCount;
    this.#armedKeys.add(place.key);
    this.#options.start();
    if (this.#flight?.keys.has(place.key) !== true) this.#plan();
  }

  disarmed(place: Place): void {
    if (this.#places.get(place.key)?.some((other) => other.isArmed) === true) return;
    this.#armedKeys.delete(place.key);
    if (this.#flight?.keys.has(place.key) !== true || this.#disarmTimer !== undefined) return;
    const over = (): void => {
      this.#disarmTimer = undefined;
      this.#isDisarmOver = true;
      this.#plan();
    };
    this.#disarmTimer = this.#options.ports.clock.after(DISARM_MS, over, { background: true });
  }

  /** Closes a handle, and calls `done` once no token can reach it. */
  closing(place: Place, done: () => void): void {
    const isAwaited = this.#flight?.keys.has(place.key) === true;
    const hasHeir = this.#places.get(place.key)?.some((other) => !other.isClosed) === true;
    // A token goes to another listener of the same list, if there is one.
    if (!isAwaited || hasHeir) {
      this.#drop(place);
      return done();
    }
    // A wait that cannot be interrupted must not delay the close. A token that it takes later is put back.
    const timer = this.#options.ports.clock.after(this.#options.beatMs, () => this.#release(place), {
      background: true,
    });
    place.onDropped = () => {
      timer.cancel();
      done();
    };
    this.#leaving.add(place);
    this.#plan();
  }

  onReply(_call: Call, reply: Reply): void {
    const key = Array.isArray(reply) ? (reply as readonly Reply[])[0] : undefined;
    const token = Array.isArray(reply) ? (reply as readonly Reply[])[1] : undefined;
    if (this.#session !== undefined) this.#session.repliedAt = this.#options.ports.clock.now();
    if (typeof key === "string") this.#deliver(key, String(token));
    this.#flightOver();
    this.#plan();
  }

  onRefusal(_call: Call, text: Bytes): void {
    const keys = [...(this.#flight?.keys ?? [])];
    this.#flightOver();
    if (refusalWord(text) === "CROSSSLOT" && this.#options.separate?.() === true) return this.#plan();
    if (this.#options.onRedirect !== undefined && isBusyWord(refusalWord(text))) {
      this.#pause();
      return this.#options.onRedirect(text);
    }
    this.#pause();
    // A busy server rejects every attempt, which would flood the log.
    if (this.#logThrottle.shouldLog(refusalWord(text))) {
      this.#options.ports.logger.warn(`The blocking wait for jobs failed: ${textOf(text)}`, {
        code: refusalError(text).code,
      });
    }
    if (isBusyWord(refusalWord(text))) {
      if (refusalWord(text) === "READONLY") this.#options.onReadonly?.();
      return;
    }
    this.#refused.find(keys);
  }

  onLost(): void {
    // Listeners are notified when the link reports the session's end.
    this.#flightOver();
    this.#pause();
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
    if (this.#flight !== undefined) {
      if (this.#mustInterrupt(this.#flight)) this.#interrupt();
      return;
    }
    if (this.#session === undefined || this.#isClosed || this.#pauseTimer !== undefined) return;
    const keys = this.#goodKeys();
    if (keys.length > 0) this.#fly(keys, this.#session);
  }

  #mustInterrupt(flight: Flight): boolean {
    if (this.#isClosed) return true;
    for (const key of this.#armedKeys) if (!flight.keys.has(key) && !this.#refused.has(key)) return true;
    if (this.#leaving.size > 0) return true;
    const isStale = this.#isDisarmOver;
    this.#isDisarmOver = false;
    if (isStale) for (const key of flight.keys) if (!this.#armedKeys.has(key)) return true;
    return false;
  }

  #goodKeys(): Bytes[] {
    this.#refused.review();
    return [...this.#armedKeys].filter((key) => !this.#refused.has(key));
  }

  #fly(keys: readonly Bytes[], session: Session): void {
    this.#isDisarmOver = false;
    this.#flight = { keys: new Set(keys), session, isInterrupted: false };
    // Three decimals keep any positive ms value from rounding to 0, which would block forever.
    const seconds = (this.#waitMs() / 1000).toFixed(3);
    if (!session.send(new Call(this, { head: BLPOP, args: [...keys, seconds] }))) this.onLost();
  }

  #waitMs(): number {
    const { beatMs } = this.#options;
    const canEnd = this.#identity !== undefined && this.#unblocker.isAllowed;
    return canEnd || this.#places.size === 1 ? Math.min(beatMs * BEATS_PER_WAIT, WAIT_MS_MAX) : beatMs;
  }

  /** No command is blocked any more, so pending closes can finish. */
  #flightOver(): void {
    this.#flight = undefined;
    for (const place of this.#leaving) this.#release(place);
    this.#onIdle?.();
    this.#onIdle = undefined;
  }

  #release(place: Place): void {
    const done = place.onDropped;
    this.#leaving.delete(place);
    this.#drop(place);
    done?.();
  }

  #drop(place: Place): void {
    const left = this.#places.get(place.key)?.filter((other) => other !== place) ?? [];
    if (left.length > 0) this.#places.set(place.key, left);
    else this.#places.delete(place.key);
    place.onDropped = undefined;
  }

  #deliver(key: Bytes, token: Bytes): void {
    const place = this.#isClosed ? undefined : this.#heir(key);
    // Rotate, so that the next wait checks the other lists first.
    if (this.#armedKeys.delete(key) && this.#places.get(key)?.some((other) => other !== place && other.isArmed)) {
      this.#armedKeys.add(key);
    }
    if (place === undefined) {
      // If the token cannot be put back, other workers find the work at their next heartbeat.
      this.#options.run(["LPUSH", key, token]).catch(() => {});
      return;
    }
    place.isArmed = false;
    this.#notify(() => place.listener.onToken());
  }

  /** Prefers the longest-waiting listener, then an open one, then a closing one. */
  #heir(key: Bytes): Place | undefined {
    let best: Place | undefined;
    for (const place of this.#places.get(key) ?? []) if (best === undefined || place.isBefore(best)) best = place;
    return best;
  }

  #interrupt(): void {
    const flight = this.#flight;
    if (flight === undefined || flight.isInterrupted || !this.#unblocker.isAllowed) return;
    flight.isInterrupted = true;
    this.#unblocker.unblock(() => this.#flight === flight);
  }

  /** Client IDs are reused after a server restart, so the name must also match before killing a connection. */
  async #kill(lost: { readonly id: Bytes; readonly name: Bytes }): Promise<void> {
    const found = await this.#options.run(["CLIENT", "LIST", "ID", lost.id]);
    if (String(found).includes(` name=${lost.name} `)) await this.#options.run(["CLIENT", "KILL", "ID", lost.id]);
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
      this.#options.ports.logger.error("A wake listener failed.", { error });
    }
  }
}

/** A listener's registration on a wake list. Only the hub writes its fields. */
class Place implements WakeHandle {
  readonly key: Bytes;
  readonly listener: WakeListener;
  readonly #hub: WakeHub;
  isArmed = false;
  isClosed = false;
  /** The sequence number of the last `arm`. */
  armedAt = 0;
  /** Set while `close` waits. */
  onDropped: (() => void) | undefined;
  #closed: Promise<void> | undefined;

  constructor(key: Bytes, listener: WakeListener, hub: WakeHub) {
    this.key = key;
    this.listener = listener;
    this.#hub = hub;
  }

  get isConnected(): boolean {
    return this.#hub.reaches(this);
  }

  arm(): void {
    if (this.isArmed || this.isClosed) return;
    this.isArmed = true;
    this.#hub.armed(this);
  }

  disarm(): void {
    if (!this.isArmed) return;
    this.isArmed = false;
    this.#hub.disarmed(this);
  }

  close(): Promise<void> {
    this.#closed ??= new Promise((resolve) => {
      this.isClosed = true;
      this.disarm();
      this.#hub.closing(this, resolve);
    });
    return this.#closed;
  }

  /** Whether this handle receives a token before `other`. */
  isBefore(other: Place): boolean {
    if (this.isArmed !== other.isArmed) return this.isArmed;
    if (this.isArmed) return this.armedAt < other.armedAt;
    return !this.isClosed && other.isClosed;
  }
}
