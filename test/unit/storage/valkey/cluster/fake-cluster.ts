/** Two primaries without sockets, on a virtual clock. `A` owns the version key, and `B` all other slots. */

import { createHash } from "node:crypto";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { VERSION_KEY } from "../../../../../src/protocol/key-names.ts";
import type { Client, SessionEvents, SocketRole } from "../../../../../src/storage/valkey/client-types.ts";
import { keySlot } from "../../../../../src/storage/valkey/cluster/call-slot.ts";
import type { NodeSource } from "../../../../../src/storage/valkey/cluster/node-source.ts";
import { FakeSession } from "../fake-session.ts";

export const [A, B, C] = ["a:1", "b:1", "c:1"];
export const VERSION_SLOT = keySlot(VERSION_KEY);

interface Socket {
  readonly address: string;
  readonly role: SocketRole;
  readonly session: FakeSession;
  readonly events: SessionEvents;
}

export class FakeCluster implements NodeSource {
  readonly name = "valkey-cluster://fake";
  readonly ports = createTestPorts();
  /** The owner of all slots but that of the version key. */
  owner = B;
  /** The error with which every node replies to `CLUSTER SLOTS`. */
  rejection: string | undefined;
  /** The nodes that refuse connections. */
  readonly down = new Set<string>();
  /** The nodes that never accept or refuse one. */
  readonly silent = new Set<string>();
  /** The nodes that keep their sockets open, and reply to nothing until {@link wake}. */
  readonly paused = new Set<string>();
  /** The addresses that a node of another cluster has taken. */
  readonly strangers = new Set<string>();
  /** Every command, after its node's address. */
  readonly commands: string[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #scripts = new Set<string>();

  seeds(): string[] {
    return [A, B];
  }

  client(address: string): Client {
    return { name: address, isBorrowed: () => false, open: (role, events) => this.#open(address, role, events) };
  }

  sockets(role?: SocketRole): Socket[] {
    return [...this.#sockets].filter((socket) => role === undefined || socket.role === role);
  }

  stop(address: string): void {
    this.down.add(address);
    for (const socket of this.#sockets) if (socket.address === address) this.#end(socket, new Error("ECONNRESET"));
  }

  /** A paused node answers its waiting calls before it learns of a failover. */
  wake(address: string): void {
    const { owner } = this;
    this.paused.delete(address);
    this.owner = address;
    for (const socket of this.sockets("command")) {
      for (let left = socket.session.sent.length; left > 0; left--) this.#serve(socket);
    }
    this.owner = owner;
  }

  #open(address: string, role: SocketRole, events: SessionEvents): FakeSession {
    const session = new FakeSession();
    const socket = { address, role, session, events };
    const send = session.send.bind(session);
    session.send = (call) => {
      queueMicrotask(() => this.#serve(socket));
      return send(call);
    };
    session.end = () => queueMicrotask(() => this.#end(socket));
    this.#sockets.add(socket);
    if (this.down.has(address)) queueMicrotask(() => this.#end(socket, new Error(`ECONNREFUSED ${address}`)));
    else if (!this.silent.has(address)) queueMicrotask(() => events.onOpen());
    return session;
  }

  #end(socket: Socket, error?: Error): void {
    if (!this.#sockets.delete(socket)) return;
    socket.session.die();
    socket.events.onEnd(error);
  }

  /** `GET` returns the node's address for any key but the version. A blocking read waits for the test's reply. */
  #serve({ address, session }: Socket): void {
    const [call] = session.sent;
    if (call === undefined || this.paused.has(address)) return;
    this.commands.push(`${address} ${session.texts[0]}`);
    const [first = "", second = ""] = call.args;
    if (call.name === "blpop" || call.name === "xread") return;
    if (this.strangers.has(address)) {
      return session.reply(call.name === "cluster" ? [[0, 16_383, ["", 1, "stranger"]]] : Buffer.from("4"));
    }
    if (call.name === "cluster") return this.rejection ? session.reject(this.rejection) : session.reply(this.#slots());
    if (call.name === "get") {
      const [owner, value] = first === VERSION_KEY ? [A, "4"] : [this.owner, address];
      return owner === address ? session.reply(Buffer.from(value)) : session.reject(`MOVED ${keySlot(first)} ${owner}`);
    }
    if (call.name === "script") this.#scripts.add(address + createHash("sha1").update(second).digest("hex"));
    if (call.name.startsWith("evalsha") && !this.#scripts.has(address + first)) return session.reject("NOSCRIPT");
    if (first === "UNBLOCK") for (const blocked of this.sockets("blocking")) blocked.session.reply(null);
    session.reply(1);
  }

  #slots(): unknown {
    const node = (address: string) => [address.split(":")[0], 1, `id of ${address}`];
    return [
      [0, VERSION_SLOT - 1, node(this.owner)],
      [VERSION_SLOT, VERSION_SLOT, node(A)],
      [VERSION_SLOT + 1, 16_383, node(this.owner)],
    ];
  }
}
