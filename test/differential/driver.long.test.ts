/** Ten thousand random steps on the embedded engine and on Valkey by Lua, every reply and every key compared. */

import { describe, expect, it } from "vitest";
import { errorFromReply } from "../../src/core/engine/rejection.ts";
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

/** The parts of an engine that the driver leaves alone. */
const unused = {
  ready: async () => {},
  close: async () => {},
  onState: () => () => {},
  listenForWake: () => expect.fail("the driver waits for nothing"),
  listenForEntries: () => expect.fail("the driver waits for nothing"),
  subscribe: () => expect.fail("the driver listens by an engine of its own"),
};

describe("the driver", () => {
  const side = useServerSide();

  /** The server side with one command replaced. */
  function broken(replaced: string, instead: (server: ServerSide["server"]) => Promise<unknown>): ServerSide {
    const { server, listener } = side();
    const act: ServerSide["server"]["act"] = async (name, keys, args) => {
      const reply = await server.act(name, keys, args);
      if (name === replaced) await instead(server);
      return reply;
    };
    const command: ServerSide["server"]["command"] = async (parts) => await server.command(parts);
    const setClock = async (now: number) => await server.setClock(now);
    return {
      server: {
        ...unused,
        kind: server.kind,
        wireVersion: server.wireVersion,
        state: server.state,
        ports: server.ports,
        act,
        command,
        setClock,
      },
      listener,
    };
  }

  it("detects a key that only one engine wrote, and names the step", async () => {
    const write = async (server: ServerSide["server"]) => await server.command(["SADD", "emq:{twin}:paused", "odd"]);
    const report = await play(broken("CANCEL", write), { seed: 7, steps: 5000, mode: "clean" });
    expect(report).toMatch(/^seed 7 \(clean\), step \d+: keys differ\npaused\n/);
    expect(report?.split("\n").at(-1)).toContain('"command":"CANCEL"');
  });

  it("detects differing replies and messages", async () => {
    const lie = async () => await Promise.reject(errorFromReply("EMQLOCK job is locked"));
    const reply = await play(broken("STATE", lie), { seed: 7, steps: 5000, mode: "clean" });
    expect(reply).toMatch(/step \d+: answers differ\n.*\n {2}server {3}\{"refused":"EMQLOCK job is locked"\}/);
    const shout = async (server: ServerSide["server"]) => await server.command(["PUBLISH", "emq:{twin}:events", "odd"]);
    const message = await play(broken("CLAIM", shout), { seed: 7, steps: 5000, mode: "clean" });
    expect(message).toMatch(/step \d+: messages differ/);
  });
});
