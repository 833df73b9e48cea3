/** Flow support adds no call to a transition without flow jobs, because it uses fields that are read anyway. */

import { describe, expect, it } from "vitest";
import { Jobs } from "../../../src/features/command/job-commands.ts";
import { Flows } from "../../../src/features/flow/commands/flow-commands.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { createIdGenerator } from "../../../src/protocol/id-generator.ts";
import type { Verb } from "../../../src/protocol/verbs.generated.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import type { Argument, Command, Server, Transition } from "../../../src/transition/server.ts";
import { TRANSITIONS } from "../../../src/transition/transitions.generated.ts";

const BASE = "emq:{q}:";
const TURN = { worker: "w", leaseMs: 60_000 };

/** Keys that flows alone have. */
const FLOW_KEY =
  /:job:\w{14}:(?:dependencies|processed|failed|unsuccessful|children|parents)$|:(?:awaiting|flow:outbox)$/;

function setup() {
  const calls: string[] = [];
  const wrap =
    (transition: Transition): Transition =>
    (server, keys, args) => {
      const call = (command: Command, ...parts: Argument[]): unknown => {
        // The command that deletes a job hash also deletes its related keys.
        const isFlow = parts.some((part) => FLOW_KEY.test(String(part))) && command !== "DEL" && command !== "UNLINK";
        if (isFlow) calls.push(`${command} ${parts.join(" ")}`);
        return server.call(command, ...parts);
      };
      return transition({ ...server, call: call as Server["call"] }, keys, args);
    };
  const names = Object.keys(TRANSITIONS) as Verb[];
  const transitions = Object.fromEntries(names.map((name) => [name, wrap(TRANSITIONS[name])])) as Record<
    Verb,
    Transition
  >;
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports, transitions });
  const jobs = new Jobs(engine);
  const generateId = createIdGenerator({ node: 1, clock: () => ports.clock.now() });
  const added = async () => {
    const id = generateId("JOB");
    await jobs.admit("q", [{ id, payload: "p" }]);
    return id;
  };
  const claimed = async (leaseMs = 60_000) => {
    const id = await added();
    await jobs.claim("q", leaseMs);
    return id;
  };
  return { calls, engine, ports, jobs, flows: new Flows(engine), generateId, added, claimed };
}

type Setup = ReturnType<typeof setup>;

const FAILURE = { delayMs: 0, maxAttempts: 1, error: "e" };

const ACTS: Readonly<Record<string, (s: Setup) => Promise<unknown>>> = {
  ADMIT: async ({ added }) => await added(),
  CLAIM: async ({ claimed }) => await claimed(),
  COMPLETE: async ({ jobs, claimed }) => await jobs.complete("q", await claimed(), 1, "r"),
  "RETRY later": async ({ jobs, claimed }) =>
    await jobs.retry("q", await claimed(), 1, { ...FAILURE, delayMs: 10, maxAttempts: 9 }),
  "RETRY, the last": async ({ jobs, claimed }) => await jobs.retry("q", await claimed(), 1, FAILURE),
  "TURN c": async ({ jobs, claimed }) => await turn(jobs, { op: "c", id: await claimed(), token: 1 }),
  "TURN r": async ({ jobs, claimed }) => await turn(jobs, { op: "r", id: await claimed(), token: 1, result: "r" }),
  "TURN k": async ({ jobs, claimed }) => await turn(jobs, { op: "k", id: await claimed(), token: 1, error: "e" }),
  SWEEP: async ({ jobs, ports, claimed }) => {
    await claimed(10);
    ports.clock.shift(20);
    await jobs.sweep("q", { maxStalled: 1 });
  },
  REMOVE: async ({ jobs, added }) => await jobs.removeJob("q", await added()),
  CANCEL: async ({ jobs, added }) => await jobs.cancel("q", await added(), "r"),
  CLEAN: async ({ jobs, added }) => await jobs.clean("q", "pending", [await added()]),
  REPROCESS: async ({ jobs, claimed }) => {
    const id = await claimed();
    await jobs.retry("q", id, 1, FAILURE);
    await jobs.reprocessJob("q", id);
  },
};

async function turn(
  jobs: Jobs,
  settlement: Parameters<Jobs["turn"]>[1]["settlements"] extends readonly (infer S)[] | undefined ? S : never,
) {
  await jobs.turn("q", { ...TURN, want: 1, settlements: [settlement] });
}

describe("a command on a job without a flow", () => {
  for (const [name, act] of Object.entries(ACTS)) {
    it(`reads no flow keys: ${name}`, async () => {
      const world = setup();
      await act(world);
      expect(world.calls).toEqual([]);
    });
  }
});

describe("a command that finishes a child", () => {
  it("reads only its parent's keys, and as few for the thousandth child as for the first", {
    tags: "slow",
  }, async () => {
    const { calls, jobs, flows, generateId } = setup();
    const row = (id: string) => ({ id, payload: "p", shape: "", values: [] });
    const parent = generateId("JOB");
    const children = Array.from({ length: 999 }, () => ({ policy: "fp", row: row(generateId("JOB")) }));
    await flows.flow("q", row(parent), children);
    const counts: number[] = [];
    for (const { row: child } of children.slice(0, 998)) {
      await jobs.claim("q", 60_000);
      calls.length = 0;
      expect(await jobs.complete("q", child.id, 1, "r")).toBe("ok");
      expect(
        calls.every(
          (call) =>
            call.includes(`${BASE}job:${parent}`) || call.includes(`${child.id}:parents`) || call.endsWith("awaiting"),
        ),
      ).toBe(true);
      counts.push(calls.length);
    }
    expect(new Set(counts).size).toBe(1);
    expect(counts[0]).toBeLessThan(20);
  });
});
