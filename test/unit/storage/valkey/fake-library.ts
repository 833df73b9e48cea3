/** Clients with the interface of `ioredis` but without sockets, and the servers behind them, on a virtual clock. */

import { EventEmitter } from "node:events";
import { onTestFinished } from "vitest";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { WIRE_VERSION } from "../../../../src/protocol/wire-version.ts";
import type { CallerClient } from "../../../../src/storage/valkey/client-types.ts";
import { ValkeyEngine, type ValkeyEngineOptions } from "../../../../src/storage/valkey/valkey-engine.ts";

type Options = Readonly<Record<string, unknown>>;

/** In place of a reply: the command, and all behind it, wait for {@link FakeNetwork.release}. */
export const HELD = Symbol("held");

/** An error reply, as the libraries report it. */
export const replyError = (text: string): Error => Object.assign(new Error(text), { name: "ReplyError" });

/** What a promise has settled to so far: its value, or the code of its error. */
export function outcomeOf(promise: Promise<unknown>): { value?: unknown; code?: string } {
  const outcome = {};
  promise.then(
    (value) => Object.assign(outcome, { value }),
    ({ code }: { code: string }) => Object.assign(outcome, { code }),
  );
  return outcome;
}

/** A command is written as its host and its parts, as in "a GET key". The caller's own client is the host "caller". */
export class FakeNetwork {
  readonly ports = createTestPorts();
  readonly clock = this.ports.clock;
  /** The hosts that refuse connections, and those that never accept or refuse one. */
  readonly down = new Set<string>();
  readonly silent = new Set<string>();
  readonly commands: string[] = [];
  readonly duplicates: FakeLibrary[] = [];
  /** The options that each duplicate was asked to have. */
  readonly requested: Options[] = [];
  readonly #rules: { readonly pattern: RegExp; readonly reply: unknown; times: number }[] = [];

  constructor() {
    this.on(/./, 1);
    this.on(/ GET \{emq\}:version$/, WIRE_VERSION);
    this.on(/^\w+ INFO/, "run_id:first\r\n");
    this.on(/ CLIENT INFO$/, "id=1 db=0 sub=0");
    this.on(/ CLIENT ID$/, 7);
    this.on(/ ROLE$/, ["master"]);
    this.on(/ (?:BLPOP|XREAD) /, HELD);
  }

  /** A connected client of the caller. */
  client(options: Options = {}): FakeLibrary {
    return new FakeLibrary(this, "caller", { host: "a", port: 1, ...options });
  }

  /**
   * Sets the reply to the next `times` commands that match. Later rules take precedence. A function computes the reply
   * from the command's arguments.
   */
  on(pattern: RegExp, reply: unknown, times = Number.POSITIVE_INFINITY): void {
    this.#rules.unshift({ pattern, reply, times });
  }

  replyTo(command: string): unknown {
    if (command.includes(" CLIENT UNBLOCK ")) this.#unblock(command);
    const rule = this.#rules.find(({ pattern, times }) => times > 0 && pattern.test(command))!;
    rule.times--;
    const { reply } = rule;
    return typeof reply === "function" ? Reflect.apply(reply, undefined, command.split(" ").slice(2)) : reply;
  }

  sent(pattern: RegExp): string[] {
    return this.commands.filter((command) => pattern.test(command));
  }

  /** The duplicates that have not ended. */
  get sockets(): FakeLibrary[] {
    return this.duplicates.filter(({ status }) => status !== "end");
  }

  /** The commands that are being held, sorted. */
  get held(): string[] {
    return this.sockets.flatMap(({ held }) => held ?? []).sort();
  }

  async release(pattern: RegExp, reply: unknown): Promise<void> {
    for (const socket of this.sockets) if (pattern.test(socket.held ?? "")) socket.release(reply);
    await this.clock.settle();
  }

  async publish(channel: string, text: string): Promise<void> {
    for (const socket of this.sockets) {
      if (socket.channels.has(channel)) socket.emit("messageBuffer", Buffer.from(channel), Buffer.from(text));
    }
    await this.clock.settle();
  }

  /** Breaks every socket to a host, and waits until the first attempts to reconnect are over. */
  async reset(host = "a"): Promise<void> {
    for (const socket of this.sockets) if (socket.host === host) socket.drop(new Error("read ECONNRESET"));
    await this.clock.advance(100);
  }

  /** Starts an engine, which is closed after the test. */
  async connect(options: Partial<ValkeyEngineOptions> = {}): Promise<ValkeyEngine> {
    const engine = new ValkeyEngine({ connection: this.client(), ports: this.ports, native: "off", ...options });
    onTestFinished(async () => {
      await Promise.all([engine.close(), this.clock.advance(2000)]);
    });
    await this.clock.settle();
    return engine;
  }

  #unblock(command: string): void {
    const isRejected = this.#rules.find(({ pattern }) => pattern.test(command))?.reply instanceof Error;
    for (const socket of this.sockets)
      if (!isRejected && / (?:BLPOP|XREAD) /.test(socket.held ?? "")) socket.release(null);
  }
}

export class FakeLibrary extends EventEmitter implements CallerClient {
  status = "ready";
  isCluster = false;
  /** The node clients of a cluster client. */
  members: FakeLibrary[] = [];
  refreshCount = 0;
  /** The command that is being held. */
  held: string | undefined;
  readonly host: string;
  readonly options: Options;
  readonly channels = new Set<string>();
  readonly #network: FakeNetwork;
  readonly #waiting: { command: string; resolve(reply: unknown): void; reject(error: Error): void }[] = [];

  constructor(network: FakeNetwork, host: string, options: Options) {
    super();
    this.#network = network;
    this.host = host;
    this.options = options;
  }

  duplicate(override: Options = {}): FakeLibrary {
    const options = { ...this.options, ...override };
    // With TLS options, a session might probe the address with a real socket.
    const duplicate = new FakeLibrary(this.#network, String(options["host"]), { ...options, tls: undefined });
    this.#network.requested.push(options);
    this.#network.duplicates.push(duplicate);
    return duplicate;
  }

  connect(): Promise<void> {
    this.status = "connecting";
    queueMicrotask(() => {
      if (this.status !== "connecting" || this.#network.silent.has(this.host)) return;
      if (this.#network.down.has(this.host)) return this.drop(new Error("connect ECONNREFUSED"));
      this.status = "ready";
      this.emit("ready");
    });
    return Promise.resolve();
  }

  disconnect(): void {
    queueMicrotask(() => this.drop());
  }

  drop(error?: Error): void {
    if (this.status === "end") return;
    this.status = "end";
    if (error !== undefined) this.emit("error", error);
    for (const call of this.#waiting.splice(0)) call.reject(new Error("Connection is closed."));
    this.emit("close");
    this.emit("end");
  }

  sendCommand(): never {
    throw new Error("Only callBuffer() is a documented way to send a command.");
  }

  callBuffer(name: string, args: (string | Uint8Array)[]): Promise<unknown> {
    const texts = args.map((part) => (typeof part === "string" ? part : Buffer.from(part).toString("latin1")));
    const command = [this.host, name.toUpperCase(), ...texts].join(" ");
    this.#network.commands.push(command);
    if (name === "subscribe") this.channels.add(texts[0] ?? "");
    queueMicrotask(() => this.#serve());
    return new Promise((resolve, reject) => void this.#waiting.push({ command, resolve, reject }));
  }

  nodes(): FakeLibrary[] {
    return this.members;
  }

  refreshSlotsCache(): void {
    this.refreshCount++;
  }

  /** Replies to the oldest command, and goes on with the next. */
  release(reply: unknown): void {
    this.held = undefined;
    const call = this.#waiting.shift();
    if (reply instanceof Error) call?.reject(reply);
    else call?.resolve(withBuffers(reply));
    this.#serve();
  }

  #serve(): void {
    const command = this.#waiting[0]?.command;
    if (command === undefined || this.held !== undefined) return;
    const reply = this.#network.replyTo(command);
    if (reply === HELD) this.held = command;
    else this.release(reply);
  }
}

function withBuffers(reply: unknown): unknown {
  if (typeof reply === "string") return Buffer.from(reply, "latin1");
  return Array.isArray(reply) ? reply.map(withBuffers) : reply;
}
