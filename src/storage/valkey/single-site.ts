/**
 * Manages one server's sockets: commands, wake lists, streams and Pub/Sub.
 *
 * All but the first open on demand, so a producer uses one and a worker without streams three. There is one of each
 * kind per engine, except for one wake socket per group (wake-groups.ts).
 */

import type { EntryHandle, EntryListener, WakeHandle, WakeListener } from "../../core/engine/engine.ts";
import { LogThrottle } from "../../core/support/log-throttle.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import type { EchoMQError } from "../../protocol/errors.ts";
import { EntryHub } from "./blocking/entry-hub.ts";
import { type GroupSocket, WakeGroups } from "./blocking/wake-groups.ts";
import { WakeHub } from "./blocking/wake-hub.ts";
import type { Client, SocketRole } from "./client-types.ts";
import type { RunCommand } from "./fence.ts";
import { Link } from "./session/link.ts";
import type { Site, SiteOptions } from "./site.ts";

/** Roles that need only one socket. */
type SingleRole = Exclude<SocketRole, "blocking" | "stream">;

/** Keeps one `XREAD` below the argument limits of managed services. */
const STREAMS_PER_GROUP = 1000;

/** Owns an engine's sockets to a single server. */
export class SingleSite implements Site {
  readonly #options: SiteOptions;
  readonly #loadClient: () => Promise<Client>;
  readonly #wakeGroups: WakeGroups<WakeHub, WakeListener, []>;
  readonly #entryGroups: WakeGroups<EntryHub, EntryListener, [Bytes]>;
  /** Shared by the blocking sockets, so that an outage is logged once. */
  readonly #logThrottle: LogThrottle;
  readonly #links = new Map<SingleRole, Link>();
  /** Socket starts deferred until the library has loaded. */
  readonly #early = new Map<SingleRole | WakeHub | EntryHub, () => void>();
  #client: Client | undefined;
  #isInspected = false;
  /** Whether the command socket is connected. */
  #isUp = false;
  #isClosed = false;

  /** @param loadClient loads the client. Rejecting with an `EchoMQError` is a permanent failure. */
  constructor(options: SiteOptions, loadClient: () => Promise<Client>) {
    this.#options = options;
    this.#loadClient = loadClient;
    const logThrottle = new LogThrottle(options.ports.clock);
    this.#logThrottle = logThrottle;
    this.#wakeGroups = new WakeGroups({
      makeHub: (start) =>
        new WakeHub({
          ports: options.ports,
          heartbeatMs: options.heartbeatMs,
          start,
          run: (parts) => options.dispatcher.run(parts),
          onReadonly: () => this.renew(),
          separate: () => this.#wakeGroups.separate(),
          logThrottle,
        }),
      makeSocket: (hub) => this.#groupSocket("blocking", hub),
    });
    this.#entryGroups = new WakeGroups({
      makeHub: (start) =>
        new EntryHub({
          ports: options.ports,
          heartbeatMs: options.heartbeatMs,
          start,
          run: (parts) => options.dispatcher.run(parts),
          separate: () => this.#entryGroups.separate(),
        }),
      makeSocket: (hub) => this.#groupSocket("stream", hub),
      keysPerGroup: STREAMS_PER_GROUP,
    });
  }

  isUp(): boolean {
    return this.#isUp;
  }

  causeOf(): unknown {
    return this.#links.get("command")?.cause;
  }

  start(): void {
    this.#loadClient().then(
      (client) => {
        this.#client = client;
        this.#startLink("command");
        for (const start of this.#early.values()) start();
        this.#early.clear();
      },
      (error: EchoMQError) => this.#options.onFinal(error),
    );
  }

  /** Reconnects all sockets, since they share an address. Each link throttles its own reconnects. */
  renew(): void {
    for (const link of this.#links.values()) link.renew();
    this.#wakeGroups.renew();
    this.#entryGroups.renew();
  }

  replaceIfFrozen(): boolean {
    if (this.#wakeGroups.hasListeners || this.#entryGroups.hasListeners) return false;
    this.#options.subscriber.replaceIfFrozen(this.#links.get("subscriber"));
    return this.#links.get("command")?.replaceIfFrozen() === true;
  }

  startSubscriber(): void {
    this.#startLink("subscriber");
  }

  listen(key: Bytes, listener: WakeListener): WakeHandle {
    return this.#wakeGroups.listen(key, listener);
  }

  listenForEntries(key: Bytes, listener: EntryListener): EntryHandle {
    return this.#entryGroups.listen(key, listener);
  }

  async endWaits(): Promise<void> {
    await Promise.all([this.#wakeGroups.endWaits(), this.#entryGroups.endWaits()]);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([
      this.#wakeGroups.close(),
      this.#entryGroups.close(),
      ...[...this.#links.values()].map((link) => link.close()),
    ]);
  }

  #startLink(role: SingleRole): void {
    if (this.#isClosed) return;
    if (this.#client === undefined) {
      this.#early.set(role, () => this.#startLink(role));
      return;
    }
    if (!this.#links.has(role)) this.#links.set(role, this.#newLink(role, this.#client));
    this.#links.get(role)?.start();
  }

  #newLink(role: SingleRole, client: Client): Link {
    const { ports, dispatcher, durableWrites, subscriber, fence, onChange, onFinal } = this.#options;
    const common = { client, role, ports, onFinal };
    if (role === "command") {
      return new Link({
        ...common,
        prepare: (runCommand) => this.#prepare(runCommand),
        onUp: (session) => {
          this.#isUp = true;
          durableWrites?.onUp(session, client);
          dispatcher.onUp(session);
          onChange();
        },
        onDown: (cause, session) => {
          this.#isUp = false;
          onChange();
          durableWrites?.onDown(session, cause);
          dispatcher.onDown(cause);
        },
      });
    }
    return new Link({
      ...common,
      isServerUp: () => this.#isUp,
      prepare: fence,
      onUp: (session) => subscriber.onUp(session),
      onDown: () => subscriber.onDown(),
      onMessage: (channel, payload) => subscriber.onMessage(channel, payload),
    });
  }

  /** Creates a blocking socket. */
  #newWait(role: "blocking" | "stream", hub: WakeHub | EntryHub, client: Client): Link {
    const { ports, fence, onFinal } = this.#options;
    return new Link({
      client,
      role,
      ports,
      onFinal,
      logThrottle: this.#logThrottle,
      isServerUp: () => this.#isUp,
      prepare: (runCommand) => fence(runCommand).then(() => hub.prepare(runCommand)),
      onUp: (session) => hub.onUp(session),
      onDown: () => hub.onDown(),
    });
  }

  #groupSocket(role: "blocking" | "stream", hub: WakeHub | EntryHub): GroupSocket {
    let link: Link | undefined;
    let closed: Promise<void> | undefined;
    const start = (): void => {
      if (this.#isClosed || closed !== undefined) return;
      if (this.#client === undefined) {
        this.#early.set(hub, start);
        return;
      }
      link ??= this.#newWait(role, hub, this.#client);
      link.start();
    };
    return {
      start,
      renew: () => link?.renew(),
      close: () => {
        this.#early.delete(hub);
        closed ??= link?.close() ?? Promise.resolve();
        return closed;
      },
    };
  }

  /** Sends the checks together, so that they take one round trip. No call is sent until all have passed. */
  async #prepare(runCommand: RunCommand): Promise<void> {
    const { fence, checkRestart, probe } = this.#options;
    const fenced = fence(runCommand).then(() => checkRestart(runCommand));
    const checks = await Promise.allSettled([fenced, probe(runCommand), this.#inspectOnce(runCommand, fenced)]);
    // If several fail, the version check gives the reason, because the others assume that it has passed.
    for (const check of checks) if (check.status === "rejected") throw check.reason;
  }

  async #inspectOnce(runCommand: RunCommand, fenced: Promise<void>): Promise<void> {
    if (this.#isInspected) return;
    await this.#options.inspect(runCommand, fenced);
    this.#isInspected = true;
  }
}
