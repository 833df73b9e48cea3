/** The shortcuts of `PUT` and `CYCLE` give the same replies, events and keys as the general code. */

import { expect, it } from "vitest";
import { dumpQueue } from "../../../src/integrations/testing/dump.ts";
import { createRandom, createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { createIdGenerator } from "../../../src/protocol/id-generator.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { checkCycle } from "../../../src/transition/check/job/cycle.generated.ts";
import { checkPut } from "../../../src/transition/check/job/put.generated.ts";
import { runCycle } from "../../../src/transition/job/cycle.ts";
import { generalPut } from "../../../src/transition/job/put.ts";
import { TRANSITIONS } from "../../../src/transition/transitions.generated.ts";
import { BatchSource } from "../../checkers/differential/batch-source.ts";
import { BASE, commandsOf, SAMPLES } from "./feature-samples.ts";

const GENERAL: typeof TRANSITIONS = {
  ...TRANSITIONS,
  CYCLE: (s, keys, args) =>
    checkCycle(s, keys, args) === "" ? runCycle(s, keys, args, false) : TRANSITIONS.CYCLE(s, keys, args),
  PUT: (s, keys, args) => {
    if (checkPut(s, keys, args) !== "") return TRANSITIONS.PUT(s, keys, args);
    const replies: string[] = [];
    return [generalPut(s, keys[0], args, 1, replies), replies];
  },
};

/** The share of the backend's commands. The others turn features on and off. */
const SHARES = [1, 0.9, 0.6];

/** Empties the change log and returns its changes one by one, because the two paths group them differently. */
async function takeChanges(engine: EmbeddedEngine): Promise<string[]> {
  const key = "emq:{q}:stream:changes";
  const entries = (await engine.command(["XRANGE", key, "-", "+"])) as [string, string[]][];
  await engine.command(["DEL", key]);
  return entries.flatMap(([, fields]) =>
    fields.flatMap((ref, at) => (at >= 4 && at % 2 === 0 ? [[...fields.slice(0, 4), ref, fields[at + 1]].join()] : [])),
  );
}

/** Rounds scores to priorities, because the paths may number the positions of the same order differently. */
async function keysOf(engine: EmbeddedEngine): Promise<unknown> {
  const round = (_: string, value: unknown) => (typeof value === "number" ? Math.round(value) : value);
  return JSON.parse(JSON.stringify(await dumpQueue(engine, "q"), round));
}

/** One engine with the shortcuts and one without. `both` expects the same result of each. */
async function openPair(title: string) {
  const ports = createTestPorts();
  const engines = [TRANSITIONS, GENERAL].map((transitions) => new EmbeddedEngine({ ports, transitions }));
  const events: string[][] = [[], []];
  for (const [at, engine] of engines.entries())
    await engine.subscribe("emq:{q}:events", (text) => events[at].push(text));
  const both = async <Value>(call: (engine: EmbeddedEngine) => Promise<Value>, what: unknown) => {
    const [actual, expected] = await Promise.all(engines.map((engine) => call(engine).catch(String)));
    expect(actual, `${title}: ${JSON.stringify(what)}`).toEqual(expected);
    return actual;
  };
  const close = async () => {
    await ports.clock.settle();
    expect(events[0], title).toEqual(events[1]);
    await Promise.all(engines.map((engine) => engine.close()));
  };
  return { clock: ports.clock, both, close };
}

it.each(SAMPLES)(
  "matches the general code on a queue with $name",
  async ({ name, setup, claimed, only, claimedWithoutLane = 3 }) => {
    const { clock, both, close } = await openPair(name);
    const generateId = createIdGenerator({ node: 1, clock: () => clock.now() });
    const ids = [generateId("JOB"), generateId("JOB"), generateId("JOB")];
    const now = String(clock.now());
    const send = async (command: "PUT" | "CYCLE", args: string[]) => {
      const reply = await both((engine) => engine.act(command, [BASE, `${BASE}pending`], [now, ...args]), command);
      expect(reply).toBeInstanceOf(Array);
      await both(takeChanges, "changes");
      await both(keysOf, "keys");
    };
    const put = (id: string) => send("PUT", ["job", "", "add", id, "", "sms", "p", "{}", "0", now, "0", "back"]);
    for (const id of ids) await put(id);
    for (const command of commandsOf(setup, ids)) await both((engine) => engine.command(command), command);
    await send("CYCLE", "w 1000 0 1000 0 take a take b take c".split(" "));
    expect(await both((engine) => engine.command(["ZCARD", `${BASE}active`]), "leases")).toBe(
      only === "lane" ? claimedWithoutLane : claimed,
    );
    await put(generateId("JOB"));
    await close();
  },
);

it("matches the general code on random commands", { tags: "slow" }, async () => {
  for (let seed = 1; seed <= 30; seed++) {
    const { clock, both, close } = await openPair(`seed ${seed}`);
    const options = { random: createRandom(seed), queue: "q", now: clock.now(), isForeign: false };
    const source = new BatchSource(options, SHARES[seed % SHARES.length]);
    const preparation = source.preparation();
    for (let count = 0; count < 120; count++) {
      const step = preparation.shift() ?? source.next();
      if (step.kind === "clock") clock.shift(step.ms);
      else if (step.kind === "command") await both((engine) => engine.command(step.parts), step);
      else {
        const reply = await both((engine) => engine.act(step.command, step.keys, step.args), step);
        if (typeof reply !== "string") source.learn(step, reply);
        await both(takeChanges, step);
      }
      if (count % 20 === 19) await both(keysOf, "keys");
    }
    await close();
  }
});
