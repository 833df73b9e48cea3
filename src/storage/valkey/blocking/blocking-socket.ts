/** The state of a socket that runs one blocking command at a time: sending, interrupting, backing off and closing. */

import type { Ports, Timer } from "../../../core/engine/ports.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { Call } from "../call/call.ts";
import type { Session } from "../client-types.ts";
import type { RunCommand } from "../fence.ts";
import { Unblocker, type UnblockerOptions } from "./unblocker.ts";

/** How long closing waits for the blocking command to return, in ms. */
const CLOSE_MS_MAX = 300;

/** Dependencies of {@link BlockingSocket}. */
export interface BlockingSocketOptions<Wait> extends Pick<UnblockerOptions, "run" | "onForbidden"> {
  readonly ports: Ports;
  /** How long to back off after a failure, in ms. */
  readonly backoffMs: number;
  /** Sends or interrupts the command, according to what the listeners need now. */
  readonly update: () => void;
  /** Returns one of the lists that a wait pops from. Absent if the command only reads. */
  readonly listOf?: (wait: Wait) => Bytes | undefined;
  /** Called whenever no command is blocked any more. */
  readonly onUnblocked?: () => void;
}

/** A connection's client ID and name. */
export interface ClientIdentity {
  readonly id: Bytes;
  readonly name: Bytes;
}

/** `Wait` describes what the blocked command waits for. */
export class BlockingSocket<Wait extends object> {
  session: Session | undefined;
  /** `undefined` if the server forbids `CLIENT ID`. */
  identity: ClientIdentity | undefined;
  /** The command in flight. */
  wait: Wait | undefined;
  isClosed = false;
  readonly #options: BlockingSocketOptions<Wait>;
  readonly #unblocker: Unblocker;
  #isInterrupted = false;
  #isUpdatePlanned = false;
  #backoffTimer: Timer | undefined;
  #onIdle: (() => void) | undefined;

  constructor(options: BlockingSocketOptions<Wait>) {
    this.#options = options;
    this.#unblocker = new Unblocker({ ...options, clock: options.ports.clock, idOf: () => this.identity?.id });
  }

  /** Whether the socket is connected and not backing off. */
  get isUsable(): boolean {
    return this.session !== undefined && this.#backoffTimer === undefined;
  }

  get canInterrupt(): boolean {
    return this.identity !== undefined && this.#unblocker.isAllowed;
  }

  /** Names a new session and reads its client ID, if the server permits it. */
  async identify(runCommand: RunCommand, suffix: string): Promise<void> {
    const name = `echomq:${this.#options.ports.processName}:${suffix}`.replace(/[^\x21-\x7e]/g, "_");
    const [, id] = await Promise.all([
      runCommand(["CLIENT", "SETNAME", name]).catch(() => null),
      runCommand(["CLIENT", "ID"]).catch(() => null),
    ]);
    this.identity = id === null ? undefined : { id: String(id), name };
  }

  onUp(session: Session): void {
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
  planUpdate(): void {
    if (this.#isUpdatePlanned) return;
    this.#isUpdatePlanned = true;
    this.#options.ports.soon(() => {
      this.#isUpdatePlanned = false;
      this.#options.update();
    });
  }

  send(wait: Wait, call: Call): void {
    this.wait = wait;
    this.#isInterrupted = false;
    call.isAlone = true;
    if (this.session?.send(call) !== true) this.fail();
  }

  interrupt(): void {
    const { wait } = this;
    if (wait === undefined || this.#isInterrupted || !this.#unblocker.isAllowed) return;
    this.#isInterrupted = true;
    this.#unblocker.unblock(() => this.wait === wait, this.#options.listOf?.(wait));
  }

  endWait(): void {
    this.wait = undefined;
    this.#options.onUnblocked?.();
    this.#onIdle?.();
    this.#onIdle = undefined;
  }

  /** Ends the wait and backs off, to avoid a hot loop. */
  fail(): void {
    this.endWait();
    if (this.#backoffTimer !== undefined || this.isClosed) return;
    const retry = (): void => {
      this.#backoffTimer = undefined;
      this.planUpdate();
    };
    this.#backoffTimer = this.#options.ports.clock.after(this.#options.backoffMs, retry, { background: true });
  }

  /** Resolves when the command has returned, or after {@link CLOSE_MS_MAX}. */
  async close(): Promise<void> {
    this.isClosed = true;
    this.#backoffTimer?.cancel();
    if (this.wait !== undefined) {
      await new Promise<void>((resolve) => {
        const timer = this.#options.ports.clock.after(CLOSE_MS_MAX, resolve);
        this.#onIdle = () => {
          timer.cancel();
          resolve();
        };
        this.interrupt();
      });
    }
    this.endWait();
  }
}
