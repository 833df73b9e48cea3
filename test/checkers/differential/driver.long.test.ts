/** Ten thousand random steps on the embedded engine and on Valkey by Lua, every reply and every key compared. */

import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { errorFromReply } from "../../../src/core/engine/rejection.ts";
import { BATCH_RUNS, OUTPUT_RUNS, play, type RunOptions, type ServerSide } from "./driver.ts";
import { useServerSide } from "./use-server-side.ts";

const RUNS: readonly RunOptions[] = [0, 1, 42, 312_540, 999_999]
  .flatMap((seed): RunOptions[] => [
    { seed, steps: 1000, mode: "clean" },
    { seed, steps: 1000, mode: "foreign" },
  ])
  .concat(BATCH_RUNS, OUTPUT_RUNS);

describe("the embedded engine and Valkey by Lua", () => {
  const side = useServerSide();
  for (const run of RUNS) {
    it(`agree over ${run.steps} ${run.mode} steps of seed ${run.seed}${run.batchShare ? " with batches" : ""}`, async () => {
      expect(await play(side(), run)).toBeUndefined();
    });
  }
});

describe("the driver", () => {
  const side = useServerSide();

  type Server = ServerSide["server"];

  /** The server side, which also runs `after` after each call of one command. An error that it returns is the reply. */
  function altered(name: string, after: (server: Server) => Promise<unknown>): ServerSide {
    const { server, listener } = side();
    const actWithoutShortTtls: Server["actWithoutShortTtls"] = async (command, keys, args) => {
      const outcome = await server.actWithoutShortTtls(command, keys, args);
      const result = command === name ? await after(server) : undefined;
      return result instanceof Error ? { ...outcome, reply: result } : outcome;
    };
    const rest = { command: server.command.bind(server), setClock: server.setClock.bind(server) };
    return { server: { ...rest, actWithoutShortTtls } as Server, listener };
  }

  it("finds no difference when the machine stalls for longer than a key's time to live", async () => {
    let stalls = 0;
    // `PTAKE` gives a limiter's usage as little as 201 ms to live.
    const stalling = altered("PTAKE", () => pause(300).then(() => stalls++));
    expect(await play(stalling, { seed: 999_999, steps: 1000, mode: "foreign" })).toBeUndefined();
    expect(stalls).toBeGreaterThan(0);
  });

  it("detects a key that only one engine wrote, and names the step", async () => {
    const write = async (server: Server) => await server.command(["SADD", "emq:{twin}:paused", "odd"]);
    const report = await play(altered("CANCEL", write), { seed: 7, steps: 5000, mode: "clean" });
    expect(report).toMatch(/^seed 7 \(clean\), step \d+: keys differ\npaused\n/);
    expect(report?.split("\n").at(-1)).toContain('"command":"CANCEL"');
  });

  it("detects differing replies and messages", async () => {
    const lie = () => Promise.resolve(errorFromReply("EMQLOCK job is locked"));
    const reply = await play(altered("STATE", lie), { seed: 7, steps: 5000, mode: "clean" });
    expect(reply).toMatch(/step \d+: answers differ\n.*\n {2}server {3}\{"refused":"EMQLOCK job is locked"\}/);
    const shout = async (server: Server) => await server.command(["PUBLISH", "emq:{twin}:events", "odd"]);
    const message = await play(altered("CLAIM", shout), { seed: 7, steps: 5000, mode: "clean" });
    expect(message).toMatch(/step \d+: messages differ/);
  });
});
