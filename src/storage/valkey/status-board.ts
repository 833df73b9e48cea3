/**
 * Tracks the connection state of an engine, and of each part of a cluster that a caller has asked about. There is at
 * most one status per hash slot.
 */

import type { ConnectionStatus, EngineState } from "../../core/engine/engine.ts";
import type { Logger } from "../../core/engine/ports.ts";
import type { EchoMQError } from "../../protocol/errors.ts";
import type { Scope, Site } from "./site.ts";

/** How an engine ended: `down` after a permanent failure, or `closed`. */
interface Ending {
  readonly state: "down" | "closed";
  readonly error: EchoMQError;
}

/** Derives states from what a site can reach, and notifies listeners. */
export class StatusBoard {
  readonly #site: Pick<Site, "isUp" | "causeOf">;
  readonly #logger: Logger;
  readonly #statuses = new Map<Scope, Status>();
  #hasBeenReady = false;
  #ending: Ending | undefined;

  constructor(site: Pick<Site, "isUp" | "causeOf">, logger: Logger) {
    this.#site = site;
    this.#logger = logger;
  }

  get hasBeenReady(): boolean {
    return this.#hasBeenReady;
  }

  of(scope: Scope): ConnectionStatus {
    return this.#statuses.getOrInsertComputed(scope, () => {
      const status = new Status(() => this.#site.causeOf(scope), this.#logger);
      status.set(this.#stateOf(scope), this.#ending?.error);
      status.notify();
      return status;
    });
  }

  /** Call this whenever a server may have become reachable or unreachable. */
  update(): void {
    this.#hasBeenReady ||= this.#site.isUp("any");
    // Listeners compare statuses, so all must be current before the first one runs.
    for (const [scope, status] of this.#statuses) status.set(this.#stateOf(scope), this.#ending?.error);
    for (const status of this.#statuses.values()) status.notify();
  }

  /** Puts every status in its final state, and makes `ready` reject with `error`. */
  end(state: Ending["state"], error: EchoMQError): void {
    this.#ending = { state, error };
    this.update();
  }

  #stateOf(scope: Scope): EngineState {
    if (this.#ending !== undefined) return this.#ending.state;
    if (this.#site.isUp(scope)) return "ready";
    return this.#hasBeenReady ? "down" : "connecting";
  }
}

class Status implements ConnectionStatus {
  state: EngineState = "connecting";
  readonly #cause: () => unknown;
  readonly #logger: Logger;
  readonly #listeners = new Set<(state: EngineState) => void>();
  /** Pending `ready` calls. */
  readonly #waiters: { resolve(): void; reject(error: EchoMQError): void }[] = [];
  /** The state that listeners last received. */
  #notified: EngineState = "connecting";
  #rejection: EchoMQError | undefined;

  constructor(cause: () => unknown, logger: Logger) {
    this.#cause = cause;
    this.#logger = logger;
  }

  get whyDown(): unknown {
    if (this.state === "ready" || this.state === "closed") return undefined;
    return this.#rejection ?? this.#cause();
  }

  ready(): Promise<void> {
    if (this.#rejection !== undefined) return Promise.reject(this.#rejection);
    if (this.state === "ready") return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  onState(listener: (state: EngineState) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  set(state: EngineState, rejection: EchoMQError | undefined): void {
    this.state = state;
    this.#rejection = rejection;
  }

  notify(): void {
    if (this.state !== this.#notified) this.#callListeners(this.state);
    if (this.state !== "ready" && this.#rejection === undefined) return;
    for (const waiter of this.#waiters.splice(0)) {
      if (this.#rejection === undefined) waiter.resolve();
      else waiter.reject(this.#rejection);
    }
  }

  #callListeners(state: EngineState): void {
    this.#notified = state;
    for (const listener of this.#listeners) {
      try {
        listener(state);
      } catch (error) {
        this.#logger.error("A connection state listener threw an error.", { error });
      }
    }
    if (state === "closed") this.#listeners.clear();
  }
}
