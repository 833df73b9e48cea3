/** Where a prefetch from lanes stops, and which turns an undo gives back. */

import { expect, it, onTestFinished } from "vitest";
import { Jobs } from "../../../../src/features/command/job-commands.ts";
import { Lanes } from "../../../../src/features/command/lane-commands.ts";
import { type TurnJob, turnReply } from "../../../../src/features/command/turn-call.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { createIdGenerator } from "../../../../src/protocol/id-generator.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { BASE } from "../feature-samples.ts";

const TURN_KEYS = ["pending", "active", "schedule", "wake", ""].map((suffix) => BASE + suffix);

function setup() {
  const ports = createTestPorts({ seed: 1 });
  const engine = new EmbeddedEngine({ ports });
  onTestFinished(() => engine.close());
  const generateId = createIdGenerator({ node: 1, clock: () => ports.clock.now() });
  const turn = async (want: number, ...runs: string[]) =>
    turnReply(await engine.act("TURN", TURN_KEYS, ["w", "30000", String(want), ...runs])).jobs;
  return {
    clock: ports.clock,
    lanes: new Lanes(engine),
    /** Adds a job to each lane. The empty name stands for no lane. */
    add: (lanes: readonly string[], options = {}) =>
      new Jobs(engine).admit(
        "q",
        lanes.map((lane) => ({ id: generateId("JOB"), payload: "p", ...(lane === "" ? {} : { lane }), ...options })),
      ),
    claim: (want: number, ahead: number) => turn(want, "p", "1", String(ahead), "0", "y", "1", "5"),
    undo: (jobs: readonly TurnJob[]) => turn(0, "u", String(jobs.length), ...jobs.flatMap(({ id }) => [id, "1"])),
  };
}

const lanesOf = (jobs: readonly TurnJob[]): string => jobs.map(({ lane }) => lane || "-").join("");
const each = (letters: string): string[] => letters.split("");

it("continues the turn that the claim for a free slot has begun", async () => {
  const { lanes, add, claim } = setup();
  await lanes.weight("q", "a", 2);
  await add(each("aaaabb"));
  expect(lanesOf(await claim(1, 3))).toBe("aaba");
});

it("leaves a delayed job that is still in a formerly ordered lane", async () => {
  const { lanes, add, claim } = setup();
  await lanes.order("q", "a", true);
  await add(["a"], { dueInMs: 60_000 });
  await lanes.order("q", "a", false);
  expect(await claim(0, 1)).toEqual([]);
});

it("keeps the turn for a job without a lane that cannot be prefetched", async () => {
  const { add, claim } = setup();
  await add(each("aaa"));
  await add([""], { priority: 1 });
  expect([lanesOf(await claim(0, 3)), lanesOf(await claim(1, 0))]).toEqual(["a", "-"]);
});

it("prefetches nothing in a call that leaves slots free, because it has promoted many jobs", async () => {
  const { clock, add, claim } = setup();
  const lanes = Array.from({ length: 70 }, (_, at) => `l${at}`);
  await add(lanes, { dueInMs: 1 });
  clock.shift(1);
  expect(await claim(60, 5)).toHaveLength(50);
});

it("lets a lane finish its turn before the lanes of undone claims", async () => {
  const { lanes, add, claim, undo } = setup();
  await lanes.weight("q", "b", 3);
  await add(each("abbbbbbcc"));
  const [first] = await claim(0, 2);
  await undo([first]);
  expect(lanesOf(await claim(0, 5))).toBe("bbacb");
});

it.each([1, 2, 3, 4, 5])("repeats the turns of lanes and other jobs after undoing claims from %i on", async (from) => {
  const { add, claim, undo } = setup();
  await add([...each("abcdabcdabcd"), "", "", ""]);
  await claim(0, from);
  await undo(await claim(0, 2));
  expect(lanesOf(await claim(0, 7))).toBe("abcd-abcd-ab".slice(from, from + 7));
});

it.each([
  { undone: 1, depth: 9, returned: 1 },
  { undone: 2, depth: 9, returned: 2 },
  { undone: 3, depth: 9, returned: 3 },
  { undone: 1, depth: 1, returned: 3 },
])("returns $returned of 3 turns of weight 3 for $undone of $depth jobs", async ({ undone, depth, returned }) => {
  let next = "";
  for (let ms = 0; ms < 3; ms++) {
    const { clock, lanes, add, claim, undo } = setup();
    clock.shift(ms);
    await lanes.weight("q", "a", 3);
    await add(each(`${"a".repeat(depth)}b`));
    await undo((await claim(0, Math.min(depth, 3))).slice(-undone));
    next += lanesOf(await claim(1, 0));
  }
  expect(next.replaceAll("b", "")).toHaveLength(returned);
});
