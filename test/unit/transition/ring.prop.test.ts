/** A large ring stays exact under random changes, and is searched only where an older client has changed it. */

import { expect, it } from "vitest";
import { Jobs } from "../../../src/features/command/job-commands.ts";
import { Lanes } from "../../../src/features/command/lane-commands.ts";
import { QueueCore } from "../../../src/features/queue/queue.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import type { Argument, Command, Server, Transition } from "../../../src/transition/server.ts";
import { TRANSITIONS } from "../../../src/transition/transitions.generated.ts";

const LANES = 1400;
const RING = "emq:{q}:ring";

/** An engine that records each search of the ring that goes beyond its head. */
function watchedEngine(mayUseLset: boolean) {
  const searches: string[] = [];
  const watch = (transitionName: string, transition: Transition): Transition => {
    return (server, keys, args) => {
      const call = (command: Command, ...parts: Argument[]) => {
        if (command === "LSET" && !mayUseLset) throw new Error("NOPERM");
        if (parts[0] === RING && (command === "LREM" || (command === "LPOS" && !parts.includes("MAXLEN")))) {
          const [index = Infinity] = server.call("LPOS", RING, parts[command === "LREM" ? 2 : 1] ?? "", "COUNT", 1);
          if (index >= 1000 || parts[1] === 0) searches.push(transitionName);
        }
        return server.call(command, ...parts);
      };
      return transition({ ...server, call: call as Server["call"], settable: () => mayUseLset }, keys, args);
    };
  };
  const watched = Object.entries(TRANSITIONS).map(([transitionName, transition]) => [
    transitionName,
    watch(transitionName, transition),
  ]);
  const ports = createTestPorts();
  return { ports, searches, engine: new EmbeddedEngine({ ports, transitions: Object.fromEntries(watched) }) };
}

it.each([
  { name: "current clients", hasOlderClient: false, mayUseLset: true, fairness: "jobs" },
  { name: "slot fairness", hasOlderClient: false, mayUseLset: true, fairness: "slots" },
  { name: "an older client", hasOlderClient: true, mayUseLset: true, fairness: "jobs" },
  { name: "an ACL without LSET", hasOlderClient: false, mayUseLset: false, fairness: "jobs" },
] as const)(
  "the ring holds exactly the servable lanes with $name",
  async ({ hasOlderClient, mayUseLset, fairness }) => {
    const { ports, searches, engine } = watchedEngine(mayUseLset);
    const queue = new QueueCore("q", { engine, release: async () => {} });
    const [jobs, lanes] = [new Jobs(engine), new Lanes(engine)];
    const names = Array.from({ length: LANES }, (_, n) => `l${n}`);
    const pick = <Item>(items: readonly Item[]) => items[Math.floor(ports.random() * items.length)]!;
    await queue.setLimits({ fairness, lanes: { concurrency: 2 } });
    const added = await queue.addBulk([...names, ...names].map((lane) => ({ name: "job", data: 1, opts: { lane } })));
    const turn = async (op: "c" | "g") => {
      const claimed = (await jobs.turn("q", { worker: "w", leaseMs: 60_000, want: 3 })).jobs;
      const settlements = claimed.map(({ id, token }) => ({ op, id, token, ms: 5 }));
      await jobs.turn("q", { worker: "w", leaseMs: 60_000, want: 0, settlements });
    };
    const steps: ((lane: string) => Promise<unknown>)[] = [
      (lane) => queue.add("job", 1, { lane }),
      (lane) => queue.lane(lane).drain(),
      (lane) => queue.lane(lane).pause(),
      (lane) => queue.lane(lane).resume(),
      (lane) => queue.lane(lane).limit(pick([1, null, false])),
      (lane) => lanes.ring("q", 5, lane),
      () => jobs.removeJob("q", pick(added).id),
      () => lanes.claim("q", 60_000),
      () => turn("c"),
      () => turn("g"),
      () => ports.clock.advance(3),
    ];
    if (hasOlderClient) {
      steps.push((lane) => engine.act("GPAUSE", ["emq:{q}:paused", RING], [lane]));
      steps.push(() => engine.command(["LMOVE", RING, RING, "LEFT", "RIGHT"]));
    }
    for (let count = 0; count < 1200; count++) await pick(steps)(pick(names));

    const counts = [...(await lanes.counts("q", names.slice(0, 700))), ...(await lanes.counts("q", names.slice(700)))];
    const servable = counts.filter(
      (it) => it.depth > 0 && !it.isPaused && it.rateLimitedMs === 0 && it.active < (it.limit ?? 99),
    );
    const ring = (await engine.command(["LRANGE", RING, "0", "-1"])) as string[];
    expect(ring.length).toBeGreaterThan(1000);
    expect(ring.toSorted()).toEqual(servable.map(({ lane }) => lane).sort());
    expect(searches.length > 0).toBe(hasOlderClient || !mayUseLset);
    if (!hasOlderClient)
      expect(await engine.command(["ZRANGE", "emq:{q}:gindex:places", "0", "-1"])).toEqual(ring.slice(1000));
    await queue.drain({ lanes: true });
    expect(await engine.command(["EXISTS", RING, "emq:{q}:gindex:places"])).toBe(0);
  },
);
