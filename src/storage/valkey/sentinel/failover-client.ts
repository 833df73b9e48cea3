/**
 * Moves every socket of a client to the new primary when the sentinels fail over.
 *
 * After a planned failover the old primary accepts writes for about 10 s and then discards them. `+switch-master` alone
 * is not enough, because it comes up to a second or two after the promotion. So commands are held back from the moment
 * a failover starts, which is before the promotion, and they wait in the dispatcher for the next session.
 *
 * The sentinels are watched only while the command socket is open, so the watch never keeps a process alive by itself.
 */

import type { Ports, Timer } from "../../../core/engine/ports.ts";
import { timeoutAfter } from "../../../core/support/timeout-after.ts";
import type { Client, Session, SessionEvents, SocketRole } from "../client-types.ts";
import { type Address, addressText } from "../cluster/address.ts";
import { InputGate } from "./input-gate.ts";
import { HOLD_MS_MAX } from "./sentinel-answers.ts";
import type { FailoverListener, SentinelWatch } from "./sentinel-watch.ts";

interface Socket {
  readonly role: SocketRole;
  readonly session: Session;
  /** Reports the end once. */
  readonly finish: (error?: Error) => void;
  /** Set once this client has ended the session. */
  endReason?: Error;
}

/** Adds failover handling to a client that connects through Sentinel. */
export class FailoverClient implements Client, FailoverListener {
  readonly name: string;
  readonly #client: Client;
  readonly #watch: SentinelWatch;
  readonly #ports: Ports;
  readonly #sockets = new Set<Socket>();
  #hold: Timer | undefined;

  constructor(client: Client, watch: SentinelWatch, ports: Ports) {
    this.name = client.name;
    this.#client = client;
    this.#watch = watch;
    this.#ports = ports;
  }

  open(role: SocketRole, events: SessionEvents): Session {
    const finish = (error?: Error): void => {
      if (!this.#sockets.delete(socket)) return;
      input?.stop();
      if (role === "command") this.#stopWatching();
      events.onEnd(socket.endReason ?? error);
    };
    const session = this.#client.open(role, {
      onOpen: () => {
        if (!this.#sockets.has(socket)) return;
        if (role === "command") this.#watch.start(this);
        events.onOpen();
      },
      onMessage: (channel, payload) => {
        if (this.#sockets.has(socket)) events.onMessage?.(channel, payload);
      },
      onEnd: finish,
    });
    const socket: Socket = { role, session, finish };
    this.#sockets.add(socket);
    const input = role === "command" ? new InputGate(this.#ports) : undefined;
    return {
      holds: (resume) => input?.holds(resume) === true,
      send: (call) => {
        // If the call waited to share a write, the rest of this tick could block first.
        call.isAlone = true;
        if (role !== "command" || this.#hold === undefined) return session.send(call);
        call.abandon();
        return false;
      },
      get loginRejection() {
        return session.loginRejection;
      },
      end: () => session.end(),
    };
  }

  onStarted(): void {
    this.#hold ??= timeoutAfter(this.#ports.clock, HOLD_MS_MAX, () => this.onAborted(), { background: true });
  }

  /** Reopens the command socket, which looks up the primary again and sends the held calls. */
  onAborted(): void {
    if (this.#hold === undefined) return;
    for (const socket of this.#sockets) {
      if (socket.role === "command") end(socket, "the sentinels did not complete a failover");
    }
  }

  onSwitched(primary: Address): void {
    const address = addressText(primary);
    for (const socket of this.#sockets) {
      // A socket without an address is still asking the sentinels, and will use the new primary.
      if ((socket.session.address ?? address) === address) continue;
      end(socket, `the primary moved to ${address}`);
      // The socket takes a moment to close, in which it could deliver replies to writes that will be discarded.
      socket.finish();
    }
  }

  #stopWatching(): void {
    this.#watch.stop();
    this.#hold?.cancel();
    this.#hold = undefined;
  }
}

function end(socket: Socket, reason: string): void {
  if (socket.endReason !== undefined) return;
  socket.endReason = new Error(reason);
  socket.session.end();
}
