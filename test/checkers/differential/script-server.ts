/**
 * A real server that runs the shipped scripts under a clock that the driver moves.
 *
 * The scripts read `TIME`, and two engines that read two clocks can never be compared to the millisecond. So the one
 * line that reads the clock reads a key of the driver instead; everything else is the shipped text. Then replies and
 * scores must be equal, and no tolerance hides a difference. That the shipped line reads the clock rightly is shown by
 * the conformance suite.
 *
 * The server still measures a relative expiry, such as `PEXPIRE`, by its real clock. No key may expire that way during
 * a test, or the result would depend on the machine's speed. See {@link SHORT_TTL_MS}.
 */

import type { Engine, EntryHandle, Reply, Subscription, WakeHandle } from "../../../src/core/engine/engine.ts";
import type { Ports } from "../../../src/core/engine/ports.ts";
import { errorFromReply } from "../../../src/core/engine/rejection.ts";
import { bytesOf } from "../../../src/protocol/bytes.ts";
import type { Verb } from "../../../src/protocol/verbs.generated.ts";
import { WIRE_VERSION } from "../../../src/protocol/wire-version.ts";
import { SCRIPTS } from "../../../src/storage/valkey/scripts.generated.ts";
import type { TestServer } from "../../support/server/start-server.ts";
import type { WireClient } from "../../support/server/wire-client.ts";

/** The key from which transitions read the time. */
export const CLOCK_KEY = "driver:clock";

/** The lines of `tools/lua/prelude/now.lua` that read the clock. */
const CLOCK_LINES = /local \w+=redis\.call\("TIME"\)T=.*?\/1000\)/g;

/**
 * A time to live below this could end during a test. It is above the test timeout, and below the hour of the lane
 * index, whose time to live the transitions read.
 */
const SHORT_TTL_MS = 1_800_000;

/** Removes every short time to live, and returns each with its key. */
const REMOVE_SHORT_TTLS = `local removed = {}
for _, key in ipairs(redis.call("KEYS", "*")) do
  local ms = redis.call("PTTL", key)
  if ms >= 0 and ms < ${SHORT_TTL_MS} then
    redis.call("PERSIST", key)
    removed[#removed + 1] = { key, ms }
  end
end
return removed`;

/** Sets the driver's clock. The server's real clock is far behind it, so this deletes the keys that have expired. */
const SET_CLOCK = `redis.call("SET", "${CLOCK_KEY}", ARGV[1])
for _, ending in ipairs({ "result", "limiter", "g:*:usage", "de:%rs:*", "de:%op:*" }) do
  for _, key in ipairs(redis.call("KEYS", "emq:*:" .. ending)) do
    local at = redis.call("PEXPIRETIME", key)
    if at >= 0 and at < tonumber(ARGV[1]) then redis.call("DEL", key) end
  end
end`;

/**
 * Makes the scripts lengthen every short time to live. It serves a comparison of two servers at `maxmemory`, where
 * {@link ScriptServer.actWithoutShortTtls} cannot, because a full server rejects transactions.
 */
export function withLongTtls(scripts: typeof SCRIPTS): typeof SCRIPTS {
  const prelude = `local server = redis
local function long(ms) return tonumber(ms) < ${SHORT_TTL_MS} and ${SHORT_TTL_MS} or ms end
local redis = setmetatable({ call = function(...)
  local name, key, value, option, ms = ...
  if name == "PEXPIRE" then return server.call(name, key, long(value)) end
  if name == "SET" and option == "PX" then return server.call(name, key, value, option, long(ms)) end
  return server.call(...)
end }, { __index = server })
`;
  const changed = Object.entries(scripts).map(([name, script]) => [name, { ...script, text: prelude + script.text }]);
  return Object.fromEntries(changed) as typeof SCRIPTS;
}

/** What {@link ClockedEngine.actWithoutShortTtls} did. */
export interface ActOutcome {
  readonly reply: Reply | Error;
  readonly removedTtls: readonly (readonly [key: string, ms: number])[];
}

/** An engine whose clock changes only when it is set. */
export interface ClockedEngine extends Engine {
  /** Runs a transition and removes every short time to live in one transaction, during which no real time passes. */
  actWithoutShortTtls(command: Verb, keys: readonly string[], args: readonly string[]): Promise<ActOutcome>;
  /** Sets the clock that transitions read, in Unix ms. */
  setClock(now: number): Promise<void>;
}

/** The engine contract over one raw connection, as far as the driver needs it. */
export class ScriptServer implements ClockedEngine {
  readonly kind = "valkey";
  readonly state = "ready";
  readonly wireVersion = WIRE_VERSION;
  readonly ports: Ports;
  readonly #client: WireClient;
  readonly #heads: ReadonlyMap<Verb, readonly string[]>;

  private constructor(ports: Ports, client: WireClient, heads: ReadonlyMap<Verb, readonly string[]>) {
    this.ports = ports;
    this.#client = client;
    this.#heads = heads;
  }

  /** Connects to a server that has loaded the native module with {@link CLOCK_KEY}. */
  static async openNative(server: TestServer, ports: Ports): Promise<ScriptServer> {
    const heads = (Object.keys(SCRIPTS) as Verb[]).map((command): [Verb, readonly string[]] => [
      command,
      [`EMQ.${command}`],
    ]);
    return new ScriptServer(ports, await server.client(), new Map(heads));
  }

  /** Connects and loads every script. */
  static async open(server: TestServer, ports: Ports, scripts = SCRIPTS): Promise<ScriptServer> {
    const client = await server.client();
    const heads = new Map<Verb, readonly string[]>();
    for (const [command, { text }] of Object.entries(scripts)) {
      const reading = text.replace(CLOCK_LINES, `T = tonumber(redis.call("GET", "${CLOCK_KEY}"))`);
      if (reading.includes('"TIME"'))
        throw new Error(`the clock of ${command} is read in a line that the driver missed`);
      heads.set(command as Verb, ["EVALSHA", String(await client.command("SCRIPT", "LOAD", bytesOf(reading)))]);
    }
    return new ScriptServer(ports, client, heads);
  }

  async setClock(now: number): Promise<void> {
    await this.#client.command("EVAL", SET_CLOCK, "0", String(now));
  }

  async act(command: Verb, keys: readonly string[], args: readonly string[]): Promise<Reply> {
    return await this.#send(this.#partsOf(command, keys, args));
  }

  async actWithoutShortTtls(command: Verb, keys: readonly string[], args: readonly string[]): Promise<ActOutcome> {
    const parts = this.#partsOf(command, keys, args);
    const [reply = null, removedTtls] = await this.#client.transaction(parts, ["EVAL", REMOVE_SHORT_TTLS, "0"]);
    if (removedTtls instanceof Error) throw removedTtls;
    return {
      reply: reply instanceof Error ? errorFromReply(reply.message) : reply,
      removedTtls: removedTtls as [string, number][],
    };
  }

  #partsOf(command: Verb, keys: readonly string[], args: readonly string[]): string[] {
    return [...(this.#heads.get(command) ?? []), String(keys.length), ...keys, ...args];
  }

  async command(parts: readonly string[]): Promise<Reply> {
    return await this.#send(parts);
  }

  async #send(parts: readonly string[]): Promise<Reply> {
    try {
      return await this.#client.command(...parts);
    } catch (error) {
      throw errorFromReply(error instanceof Error ? error.message : String(error));
    }
  }

  async ready(): Promise<void> {}

  listenForWake(): WakeHandle {
    throw new Error("the driver waits for nothing");
  }

  listenForEntries(): EntryHandle {
    throw new Error("the driver waits for nothing");
  }

  subscribe(): Promise<Subscription> {
    throw new Error("the driver listens by an engine of its own");
  }

  onState(): () => void {
    return () => {};
  }

  async close(): Promise<void> {
    this.#client.close();
  }
}
