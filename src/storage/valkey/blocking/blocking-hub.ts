/** Runs one blocking command at a time for many listeners: sending, interrupting, handling errors and closing. */

import type { Reply } from "../../../core/engine/engine.ts";
import type { Ports, Timer } from "../../../core/engine/ports.ts";
import { errorFromReply, errorPrefix, isBusyPrefix } from "../../../core/engine/rejection.ts";
import { LogThrottle } from "../../../core/support/log-throttle.ts";
import { within } from "../../../core/support/with-deadline.ts";
import { type Bytes, textOf } from "../../../protocol/bytes.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
import { Call, type CallContent, type CallOwner } from "../call/call.ts";
import type { Session } from "../client-types.ts";
import type { RunCommand } from "../fence.ts";
import { RejectedKeys } from "./rejected-keys.ts";

/** How long a key stays in the wait without armed listeners, in ms. Rearming within it avoids a `CLIENT UNBLOCK`. */
const DISARM_MS = 10;

/** How long closing waits for the blocking command to return, in ms. */
const CLOSE_MS_MAX = 300;

/** Bounds of the exponential backoff between `CLIENT UNBLOCK` attempts, in ms. */
const UNBLOCK_MS_MIN = 1;
const UNBLOCK_MS_MAX = 64;

/** Dependencies of a {@link BlockingHub}. */
export interface HubOptions {
  readonly ports: Ports;
  /** The listeners' polling interval, 1 to 5000 ms. It is also the backoff after a failure. */
  readonly heartbeatMs: number;
  /** Opens the blocking socket. Called at the first `arm`; calling it again does nothing. */
  readonly start: () => void;
  /** Runs a command on the command socket. */
  readonly run: RunCommand;
  /** Called on a cluster routing error. Without this callback, such errors are ordinary failures. */
  readonly onRedirect?: (text: Bytes) => void;
  /** Asks for one socket per key, because this server cannot share one. Returns whether that changed anything. */
  readonly separate?: () => boolean;
  /** A read-only server rejected a command that writes. The connection may point to the wrong server. */
  readonly onReadonly?: () => void;
  /** Shared by the hubs of one server. */
  readonly logThrottle?: LogThrottle;
}

/** A connection's client ID and name. */
export interface ClientIdentity {
  readonly id: Bytes;
  readonly name: Bytes;
}

/** `Wait` describes what the blocked command waits for. */
export abstract class BlockingHub<Wait extends Pick<ReadonlySet<Bytes>, "has" | "keys">> implements CallOwner {
  /** The log messages for a failure of the command and of a listener. */
  protected abstract readonly failures: { readonly command: string; readonly listener: string };
  /** A length command that fails for an unusable key. */
  protected abstract readonly probe: "LLEN" | "XLEN";
  protected readonly options: HubOptions;
  protected session: Session | undefined;
  /** `undefined` if the server forbids `CLIENT ID`. */
  protected identity: ClientIdentity | undefined;
  /** The command in flight. */
  protected wait: Wait | undefined;
  protected isClosed = false;
  protected readonly rejected: RejectedKeys;
  protected readonly logThrottle: LogThrottle;
  /** True until the server rejects `CLIENT UNBLOCK`. */
  #mayUnblock = true;
  #isInterrupted = false;
  #isUpdatePlanned = false;
  #backoffTimer: Timer | undefined;
  #disarmTimer: Timer | undefined;
  #onIdle: (() => void) | undefined;

  constructor(options: HubOptions) {
    this.options = options;
    this.logThrottle = options.logThrottle ?? new LogThrottle(options.ports.clock);
    this.rejected = new RejectedKeys(options.ports.clock, () => this.planUpdate());
  }

  /** Must call {@link BlockingHub.endWait}. */
  abstract onReply(call: Call, reply: Reply): void;
  /** Sends the command, if a usable key has an armed listener. */
  protected abstract beginWait(): void;
  /** Whether the running command no longer fits what the listeners need. */
  protected abstract mustInterrupt(wait: Wait): boolean;
  /** Returns one of the lists that a wait pops from. Absent if the command only reads. */
  protected listOf?(wait: Wait): Bytes | undefined;
  /** Called whenever no command is blocked any more. */
  protected onUnblocked?(): void;
  /** Called once if the server forbids unblocking. */
  protected onForbidden?(error: EchoMQError): void;

  /** Whether the socket is connected and not backing off. */
  protected get isUsable(): boolean {
    return this.session !== undefined && this.#backoffTimer === undefined;
  }

  protected get canInterrupt(): boolean {
    return this.identity !== undefined && this.#mayUnblock;
  }

  /** Names a new session and reads its client ID, if the server permits it. */
  protected async identify(runCommand: RunCommand, suffix: string): Promise<void> {
    const name = `echomq:${this.options.ports.processName}:${suffix}`.replace(/[^\x21-\x7e]/g, "_");
    const [, id] = await Promise.all([
      runCommand(["CLIENT", "SETNAME", name]).catch(() => null),
      runCommand(["CLIENT", "ID"]).catch(() => null),
    ]);
    this.identity = id === null ? undefined : { id: String(id), name };
  }

  onUp(session: Session): void {
    if (this.identity === undefined) this.options.separate?.();
    this.session = session;
    this.#backoffTimer?.cancel();
    this.#backoffTimer = undefined;
    this.planUpdate();
  }

  onDown(): void {
    this.session = undefined;
    this.endWait();
  }

  /** Schedules one coalesced update. */
  protected planUpdate(): void {
    if (this.#isUpdatePlanned) return;
    this.#isUpdatePlanned = true;
    this.options.ports.soon(() => {
      this.#isUpdatePlanned = false;
      if (this.isClosed) return;
      if (this.wait === undefined) {
        if (this.isUsable) this.beginWait();
      } else if (this.mustInterrupt(this.wait)) this.interrupt();
    });
  }

  /** Calls `over` after {@link DISARM_MS}, if the command waits for a key that has lost its last armed listener. */
  protected noteDisarmed(key: Bytes, over: () => void): void {
    if (this.wait?.has(key) !== true || this.#disarmTimer !== undefined) return;
    const expire = (): void => {
      this.#disarmTimer = undefined;
      over();
    };
    this.#disarmTimer = this.options.ports.clock.after(DISARM_MS, expire, { background: true });
  }

  protected send(wait: Wait, content: CallContent): void {
    const call = new Call(this, content);
    this.wait = wait;
    this.#isInterrupted = false;
    call.isAlone = true;
    if (this.session?.send(call) !== true) this.#fail();
  }

  onErrorReply(_call: Call, text: Bytes): void {
    const { ports, run, separate, onRedirect, onReadonly } = this.options;
    const keys = [...(this.wait?.keys() ?? [])];
    const word = errorPrefix(text);
    this.endWait();
    if (word === "CROSSSLOT" && separate?.() === true) return this.planUpdate();
    this.#fail();
    if (onRedirect !== undefined && isBusyPrefix(word)) return onRedirect(text);
    // A busy server rejects every attempt, which would flood the log.
    if (this.logThrottle.shouldLog(word)) {
      const { code } = errorFromReply(text);
      ports.logger.warn(`${this.failures.command}: ${textOf(text)}`, { code });
    }
    if (!isBusyPrefix(word)) this.rejected.find(keys, (key) => run([this.probe, key]));
    else if (word === "READONLY") onReadonly?.();
  }

  onLost(): void {
    // Listeners are notified when the link reports the session's end.
    this.#fail();
  }

  protected interrupt(): void {
    const { wait } = this;
    if (wait === undefined || this.#isInterrupted || !this.#mayUnblock) return;
    this.#isInterrupted = true;
    this.#unblock(wait, UNBLOCK_MS_MIN);
  }

  /**
   * `CLIENT UNBLOCK` can arrive before the command, so it is repeated with backoff until the command returns. If the
   * server forbids it, waits run to their timeout.
   *
   * While writes are paused, as in a planned failover, a server postpones `BLPOP`. Unblocking a postponed client
   * crashes servers without the fix of https://github.com/valkey-io/valkey/pull/2117. So a write that changes nothing
   * is pipelined before each attempt: it is postponed too, and holds the attempt back until the pause is over.
   */
  #unblock(wait: Wait, pauseMs: number): void {
    if (this.wait !== wait || this.identity === undefined) return;
    const { ports, run, separate } = this.options;
    const again = (): void => this.#unblock(wait, Math.min(pauseMs * 2, UNBLOCK_MS_MAX));
    const list = this.listOf?.(wait);
    // A server that rejects this write has rejected the blocking command too.
    if (list !== undefined) run(["LREM", list, "1", ""]).catch(() => {});
    run(["CLIENT", "UNBLOCK", this.identity.id]).then(
      // 0 means that the command has not arrived yet, or has already returned.
      (found) => (found === 0 ? ports.clock.after(pauseMs, again, { background: true }) : undefined),
      (error: EchoMQError) => {
        // The server is unreachable or busy. The wait may time out first.
        if (error.retryable) ports.clock.after(pauseMs, again, { background: true });
        else if (error.code !== "closed" && this.#mayUnblock) {
          separate?.();
          this.onForbidden?.(error);
          this.#mayUnblock = false;
        }
      },
    );
  }

  protected notify(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.options.ports.logger.error(this.failures.listener, { error });
    }
  }

  protected endWait(): void {
    this.wait = undefined;
    this.onUnblocked?.();
    this.#onIdle?.();
    this.#onIdle = undefined;
  }

  /** Ends the wait and backs off, to avoid a hot loop. */
  #fail(): void {
    this.endWait();
    if (this.#backoffTimer !== undefined || this.isClosed) return;
    const retry = (): void => {
      this.#backoffTimer = undefined;
      this.planUpdate();
    };
    this.#backoffTimer = this.options.ports.clock.after(this.options.heartbeatMs, retry, { background: true });
  }

  /** Resolves when the command has returned, or after {@link CLOSE_MS_MAX}. */
  async close(): Promise<void> {
    this.isClosed = true;
    this.#disarmTimer?.cancel();
    this.#backoffTimer?.cancel();
    if (this.wait !== undefined) {
      const idle = Promise.withResolvers<void>();
      this.#onIdle = idle.resolve;
      this.interrupt();
      await within(this.options.ports.clock, idle.promise, CLOSE_MS_MAX);
    }
    this.endWait();
  }
}
