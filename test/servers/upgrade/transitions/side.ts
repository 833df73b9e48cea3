/** One release's transitions with their own data, in the embedded engine or as Lua scripts on Valkey. */

import { Redis } from "iovalkey";
import { onTestFinished } from "vitest";
import type { Engine } from "../../../../src/core/engine/engine.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import type { Verb } from "../../../../src/protocol/verbs.generated.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { COMMAND_INFO, keyPositions } from "../../../../src/storage/embedded/command/command-info.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import type { Operation } from "../../../../src/storage/valkey/call/pending-call.ts";
import type { SCRIPTS } from "../../../../src/storage/valkey/scripts.generated.ts";
import type { Argument, Command, Server, Transition } from "../../../../src/transition/server.ts";
import { type CommandReply, orderless, replyOf, START_AT } from "../../../checkers/differential/driver.ts";
import { ScriptServer, withLongTtls } from "../../../checkers/differential/script-server.ts";
import { closing, startValkey } from "../resources.ts";

/** What a call did, apart from the values that it stored. */
export interface Outcome {
  readonly reply: CommandReply;
  /** Each is a channel and a payload. */
  readonly messages: string[];
  /** What would happen to the call at `maxmemory`. Only the embedded engine predicts it. */
  atMaxmemory?: string;
}

export interface Side {
  readonly engine: Engine;
  /** Whether keys expire by the program's clock, so that their expiry times can be compared. */
  readonly hasExactExpiry: boolean;
  setClock(now: number): Promise<void>;
  /** Runs a call, and adds the keys that it may have changed to `written`. */
  run(operation: Operation, written: Set<string>): Promise<Outcome>;
}

const call = (engine: Engine, { command, keys, args }: Operation) =>
  replyOf(engine.act(command, keys, args).then((reply) => orderless(command, reply)));

export function embeddedSide(transitions: Readonly<Record<Verb, Transition>>): Side {
  const ports = createTestPorts({ now: START_AT });
  let trace: string[][] = [];
  const traced = Object.entries(transitions).map(([name, transition]): [string, Transition] => [
    name,
    (server, keys, args) => transition(tracing(server, trace), keys, args),
  ]);
  const engine = closing(new EmbeddedEngine({ ports, transitions: Object.fromEntries(traced) }));
  return {
    engine,
    hasExactExpiry: true,
    setClock: (now) => Promise.resolve(ports.clock.shift(now - ports.clock.now())),
    run: async (operation, written) => {
      trace = [];
      const reply = await call(engine, operation);
      for (const [name = "", ...args] of trace) {
        const info = COMMAND_INFO.get(name);
        if (name === "XGROUP") written.add(args[1] ?? "");
        else if (info?.flags.includes("write")) for (const at of keyPositions(info, args)) written.add(args[at] ?? "");
      }
      const messages = trace.filter(([name]) => name === "PUBLISH").map((parts) => parts.slice(1).join(" "));
      return { reply, messages, atMaxmemory: predictMaxmemory(trace) };
    },
  };
}

function tracing(server: Server, trace: string[][]): Server {
  const call = (command: Command, ...args: Argument[]) => {
    trace.push([command, ...args.map(String)]);
    return server.call(command, ...args);
  };
  const increment: Server["increment"] = (key, field, amount) => {
    trace.push(["HINCRBY", key]);
    return server.increment(key, field, amount);
  };
  const discard: Server["discard"] = (key, member) => {
    trace.push(["ZREM", key]);
    server.discard(key, member);
  };
  const traced = { call: call as Server["call"], increment, discard };
  return { ...server, ...traced };
}

/** A full server rejects a script's first write if that needs memory, and otherwise allows all its writes. */
function predictMaxmemory(trace: readonly string[][]): string {
  let published = 0;
  for (const [name = ""] of trace) {
    const flags = COMMAND_INFO.get(name)?.flags ?? [];
    if (flags.includes("denyoom")) return `rejected after ${published} messages`;
    if (flags.includes("write") || name === "XGROUP") break;
    if (name === "PUBLISH") published++;
  }
  return "runs";
}

const KEYSPACE = "__keyspace@0__:";
const END_OF_CALL = "end-of-call";

/** Starts a server. `isFull` is asked before each call whether the server is at `maxmemory`. */
export async function luaSide(scripts: typeof SCRIPTS, isFull: () => boolean): Promise<Side> {
  const server = await startValkey({ args: ["--notify-keyspace-events", "KA"] });
  const engine = closing(await ScriptServer.open(server, nodePorts(), withLongTtls(scripts)));
  const listener = new Redis({ path: server.socketPath });
  onTestFinished(() => listener.disconnect());
  let received: [channel: string, payload: string][] = [];
  let onEnd = () => {};
  listener.on("pmessageBuffer", (_: Buffer, channel: Buffer, payload: Buffer) => {
    if (channel.toString() === END_OF_CALL) onEnd();
    else received.push([channel.toString("latin1"), payload.toString("latin1")]);
  });
  await listener.psubscribe("*");
  return {
    engine,
    hasExactExpiry: false,
    setClock: (now) => engine.setClock(now),
    run: async (operation, written) => {
      const ended = new Promise<void>((resolve) => (onEnd = resolve));
      const [, reply] = await Promise.all([
        engine.command(["CONFIG", "SET", "maxmemory", isFull() ? "1" : "0"]),
        call(engine, operation),
        engine.command(["CONFIG", "SET", "maxmemory", "0"]),
        engine.command(["PUBLISH", END_OF_CALL, ""]),
        ended,
      ]);
      const messages: string[] = [];
      for (const [channel, payload] of received) {
        if (channel.startsWith(KEYSPACE)) written.add(channel.slice(KEYSPACE.length));
        else messages.push(`${channel} ${payload}`);
      }
      received = [];
      return { reply, messages };
    },
  };
}
