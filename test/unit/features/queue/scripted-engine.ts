/**
 * An engine with scripted replies, which records its calls.
 */

import type { Engine, EntryHandle, Reply, WakeHandle } from "../../../../src/core/engine/engine.ts";
import { createTestPorts, type TestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import type { Verb } from "../../../../src/protocol/verbs.generated.ts";
import { WIRE_VERSION } from "../../../../src/protocol/wire-version.ts";

export interface RunCommand {
  readonly command: Verb | "command";
  readonly keys: readonly string[];
  readonly args: readonly string[];
}

export class ScriptedEngine implements Engine {
  readonly kind: "embedded" | "valkey";
  readonly ports: TestPorts;
  readonly wireVersion: string = WIRE_VERSION;
  state: Engine["state"] = "ready";
  /** Every call, in order. */
  readonly asks: RunCommand[] = [];
  /** Replies to a call. By default, every add succeeds and every other command returns 1. */
  respond: (send: RunCommand) => Reply | Promise<Reply> = (send) => (send.command === "ADMIT" ? [] : 1);

  constructor(ports: TestPorts = createTestPorts(), kind: "embedded" | "valkey" = "embedded") {
    this.ports = ports;
    this.kind = kind;
  }

  /** The calls of one command. */
  actsOf(command: Verb): RunCommand[] {
    return this.asks.filter((send) => send.command === command);
  }

  ready(): Promise<void> {
    return Promise.resolve();
  }

  act(command: Verb, keys: readonly string[], args: readonly string[]): Promise<Reply> {
    return this.#send({ command, keys, args });
  }

  command(parts: readonly string[]): Promise<Reply> {
    return this.#send({ command: "command", keys: [], args: parts });
  }

  listenForWake(): WakeHandle {
    throw new Error("no queue listens for wake");
  }

  listenForEntries(): EntryHandle {
    throw new Error("no queue listens for entries");
  }

  subscribe(): never {
    throw new Error("no queue subscribes");
  }

  onState(): () => void {
    return () => undefined;
  }

  close(): Promise<void> {
    this.state = "closed";
    return Promise.resolve();
  }

  async #send(send: RunCommand): Promise<Reply> {
    this.asks.push(send);
    return await this.respond(send);
  }
}

/** A reply that the test supplies later. */
export function later(): {
  promise: Promise<Reply>;
  resolve: (reply: Reply) => void;
  reject: (error: unknown) => void;
} {
  let resolve: (reply: Reply) => void = () => undefined;
  let reject: (error: unknown) => void = () => undefined;
  const promise = new Promise<Reply>((onReply, onError) => {
    resolve = onReply;
    reject = onError;
  });
  return { promise, resolve, reject };
}
