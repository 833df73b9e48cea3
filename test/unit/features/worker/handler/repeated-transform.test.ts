/** `step.restart` and `job.updateData` refuse a value that the schema would transform twice. */

import { describe, expect, it } from "vitest";
import { z } from "zod";
import { defineQueue } from "../../../../../src/index.ts";
import { openWorld } from "../../../../support/worlds/test-world.ts";

type Data = Record<string, unknown>;

const cents = z.number().transform((euros) => euros * 100);
const same = (data: Data) => data;

/** Runs a workflow that writes once, and returns it with its stored data. */
async function write(how: string, schema: z.ZodType<Data>, input: Data, change: (data: Data) => Data) {
  const world = openWorld();
  const plans = defineQueue("plans", { workflows: { bill: { data: schema, ifExhausted: "dead" } } });
  const undone: string[] = [];
  let hasWritten = false;
  world.worker(plans, {
    async bill(job, { step }) {
      await step.run("charge", () => {}, { undo: () => undone.push("charge") });
      if (!hasWritten) {
        hasWritten = true;
        await (how === "restart" ? step.restart(change(job.data)) : job.updateData(change(job.data)));
      }
      await step.sleep("month", "30d");
    },
  });
  const queue = world.queue("plans");
  const { id } = await queue.add("bill", input, { attempts: 1 });
  await world.advance("1m");
  expect(undone).toEqual([]);
  return await queue.getJob(id);
}

describe.each(["restart", "updateData"])("%s", (how) => {
  it.each<[string, z.ZodType<Data>, Data, (data: Data) => Data, string]>([
    ["a conversion", z.object({ amount: cents }), { amount: 9 }, same, "data.amount"],
    ["a converted default", z.object({ amount: cents.prefault(9) }), {}, same, "data.amount"],
    [
      "an item that has moved",
      z.object({ items: z.array(cents) }),
      { items: [9, 5] },
      ({ items }) => ({ items: (items as number[]).slice(1) }),
      "data.items.0",
    ],
    [
      "a conversion beside a value that was converted back",
      z.object({ amount: cents, tags: z.string().transform((text) => new Set(text)) }),
      { amount: 9, tags: "a" },
      (data) => ({ ...data, tags: "b" }),
      "data.amount",
    ],
  ])("blocks the workflow for %s, and stores nothing", async (_, schema, input, change, path) => {
    const message = expect.stringContaining(`"${path}", which would be transformed twice`) as unknown;
    const job = await write(how, schema, input, change);
    expect(job).toMatchObject({ state: "scheduled", blocked: { message } });
    expect(job?.data).toEqual(input);
  });

  const withTotal = z.object({ amount: cents }).transform(({ amount }) => ({ amount, total: 2 * amount }));

  it.each<[string, z.ZodType<Data>, Data, (data: Data) => Data, Data]>([
    ["trimmed text", z.object({ mail: z.string().trim() }), { mail: " a" }, same, { mail: "a" }],
    ["a date", z.object({ at: z.coerce.date() }), { at: "2030-01-01" }, same, { at: "2030-01-01T00:00:00.000Z" }],
    ["a conversion of zero", z.object({ amount: cents }), { amount: 0 }, same, { amount: 0 }],
    ["a new input", z.object({ amount: cents }), { amount: 9 }, () => ({ amount: 10 }), { amount: 10 }],
    ["a computed member", withTotal, { amount: 9 }, (data) => ({ ...data, amount: 10 }), { amount: 10, total: 1800 }],
    [
      "an equal value at another place",
      z.object({ amount: cents, fee: cents }),
      { amount: 9, fee: 1 },
      () => ({ amount: 9, fee: 900 }),
      { amount: 9, fee: 900 },
    ],
  ])("passes %s on", async (_, schema, input, change, stored) => {
    const job = await write(how, schema, input, change);
    expect({ blocked: job?.blocked, data: job?.data }).toEqual({ blocked: undefined, data: stored });
  });
});

it("a later write of a plain job is refused too", async () => {
  const world = openWorld();
  const codes: unknown[] = [];
  world.worker(defineQueue("plans", { jobs: { bill: { data: z.object({ amount: cents }) } } }), {
    async bill(job) {
      const { amount } = job.data;
      await job.updateData({ amount: amount / 100 });
      await job.updateData({ amount }).catch(({ code }) => codes.push(code));
    },
  });
  await world.queue("plans").add("bill", { amount: 9 });
  await world.drain();
  expect(codes).toEqual(["invalid_payload"]);
});
