/** Likely mistakes warn in the first run and can be silenced, and similar code that is right does not warn. */

import { expect, it, onTestFinished, vi } from "vitest";
import { defineQueue, type Step, type WarningCode } from "../../../../src/index.ts";
import { createTestWorld, type TestWorld, type TestWorldOptions } from "../../../../src/integrations/testing/index.ts";

type Program = (world: TestWorld, options: { silenceWarnings: WarningCode[] }) => Promise<unknown>;

const jobs = { grant: {}, invite: {} };
const shop = defineQueue("shop", { jobs, workflows: { order: {} } });
const tomorrow = () => new Date(Date.now() + 86_400_000);

/** Runs the workflow twice. */
const flow =
  (body: (step: Step) => unknown): Program =>
  async (world, options) => {
    world.worker(shop, (job, context) => (job.name === "order" ? body(context.step) : undefined), options);
    await world.queue(shop).addBulk([1, 2].map((data) => ({ name: "order", data })));
    expect((await world.drain()).failed).toEqual([]);
  };

async function warningsOf(program: Program, silenceWarnings: WarningCode[] = [], options: TestWorldOptions = {}) {
  await using world = createTestWorld(options);
  using write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  await program(world, { silenceWarnings });
  const codes = world.logger.lines.flatMap(({ fields }) => fields["code"] ?? []);
  return { codes, stderr: write.mock.calls.map(([text]) => text) };
}

const NONE = { codes: [], stderr: [] };

it.each<[WarningCode, string, Program]>([
  ["test_clock_behind", "a sleep", flow((step) => step.sleep("expiry", tomorrow()))],
  [
    "test_clock_behind",
    "a deadline",
    flow((step) => step.call("call", shop.job("grant", {}), { deadline: tomorrow() })),
  ],
])("%s is logged once for %s, unless it is silenced", async (code, _, program) => {
  const stderr = code === "test_clock_behind" ? [expect.stringContaining("createTestWorld({ now: Date.now() })")] : [];
  expect(await warningsOf(program)).toEqual({ codes: [code], stderr });
  expect(await warningsOf(program, [code])).toEqual(NONE);
});

it.each<[string, Program]>([
  ["a name's limit without derived lanes", (world) => world.queue(shop).lane("@grant").limit(2)],
  [
    "a shared deduplication ID",
    (world) =>
      world.queue("q").addBulk(["a", "b"].map((name) => ({ name, data: {}, opts: { deduplication: { id: "7" } } }))),
  ],
  ["data that names an error", flow(() => ({ name: "UnrecoverableError" }))],
  ["a date by the world's clock", flow((step) => step.sleep("expiry", "2024-07-15T00:00:00Z"))],
  ["a long duration", flow((step) => step.sleep("expiry", "9000d"))],
])("nothing is logged for %s", async (_, program) => {
  expect(await warningsOf(program)).toEqual(NONE);
});

it("a world accepts any date if it has now, or if Date follows its clock", async () => {
  const sleep = flow((step) => step.sleep("expiry", tomorrow()));
  expect(await warningsOf(sleep, [], { now: Date.UTC(2024, 6) })).toEqual(NONE);
  const now = vi.spyOn(Date, "now").mockReturnValue(Date.UTC(2024, 6));
  onTestFinished(() => now.mockRestore());
  expect(await warningsOf(sleep)).toEqual(NONE);
});

it("a repeated bulk reads at most 100 holders, and a failed read does not fail it", async () => {
  await using world = createTestWorld();
  const items = Array.from({ length: 150 }, (_, at) => ({ name: "a", data: {}, opts: { jobId: `k${at}` } }));
  await world.queue("q").addBulk(items);
  const queue = world.queue("q");
  await queue.add("b", {});
  const command = vi.spyOn(world.connection, "command").mockRejectedValue(new Error("NOPERM"));
  expect(await queue.addBulk(items)).toHaveLength(150);
  const reads = command.mock.calls.map(([parts]) => parts).filter(([name]) => name === "HMGET");
  expect(reads.map((parts) => parts.includes("cancel"))).toEqual(Array(100).fill(true));
  command.mockRestore();
});

it("a queue takes only known codes", async () => {
  await using world = createTestWorld();
  expect(() => world.queue("q", { silenceWarnings: ["rate" as never] })).toThrow(/silenceWarnings.*limits_differ/);
});
