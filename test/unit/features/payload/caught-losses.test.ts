/** A workflow that catches the error of a lost part is not undone because of it. */

import { describe, expect, it } from "vitest";
import { type Handler, UnrecoverableError } from "../../../../src/index.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";
import { sandboxedWorker } from "../../runtime/sandbox/simulated-sandboxes.ts";
import { effectLog } from "../steps/step-functions.ts";
import { Invoice, isLost } from "./lossy-values.ts";

type Context = Parameters<Handler>[1];
type Rest = (context: Context, invoice: Invoice) => unknown;

function rejecting(invoice: Invoice): number {
  try {
    return invoice.amount;
  } catch (cause) {
    throw new UnrecoverableError("Bad template", { cause });
  }
}

function failing(invoice: Invoice): void {
  if (isLost(() => invoice.amount)) throw new Error("Mail failed");
}

function order(rest: Rest) {
  const { done, effect } = effectLog();
  const flow: Handler = async (_, context) => {
    await context.step.run("charge", effect("charge"), { undo: effect("refund") });
    return await rest(context, await context.step.run("read", () => new Invoice()));
  };
  const mail: Handler = (job) => rejecting(job.data as Invoice);
  return { done, table: { flow, mail } };
}

const mailOf = (queueName: string, data: Invoice) => ({ queueName, name: "mail", data });

const reactions = (queueName: string): [string, Rest][] => [
  ["rejects the job", (_, invoice) => rejecting(invoice)],
  ["rejects it in a step", ({ step }, invoice) => step.run("mail", () => rejecting(invoice))],
  ["uses up a step's attempts", ({ step }, invoice) => step.run("mail", () => failing(invoice), { attempts: 3 })],
  ["rolls back", ({ step }, invoice) => isLost(() => invoice.amount) && step.rollback("undo")],
  [
    "rolls back in a shield",
    ({ step }, invoice) => isLost(() => invoice.amount) && step.shield(() => step.rollback("undo")),
  ],
  [
    "rolls back after a step that caught it",
    async ({ step }, invoice) => {
      const hasFailed = await step.run("mail", () => isLost(() => invoice.amount));
      await step.sleep("pause", "1m");
      if (hasFailed) await step.rollback("undo");
    },
  ],
  ["has a called job reject it", ({ step }, invoice) => step.call("mail", mailOf(queueName, invoice))],
  ["has a child reject it", ({ children }, invoice) => children.run({ mail: mailOf(queueName, invoice) })],
];

const BLOCKED = { done: ["charge"], error: expect.stringMatching(/JSON could not store|Bad template/) };

describe.each([{}, { ifExhausted: "dead" }] as const)("a workflow with %j that catches value_lost", (flow) => {
  async function run(rest: Rest) {
    const { done, table } = order(rest);
    const { world, queue, started } = stepWorld(table, { worker: { workflows: { flow } } });
    const { id } = await started({ attempts: 2 });
    await world.advance("30m");
    return { done, world, queue, id, job: (await queue.getJob(id))! };
  }

  it.each<[string, Rest]>([...reactions("q"), ["uses up its attempts", (_, invoice) => failing(invoice)]])(
    "is blocked if it %s, and undone once it is cancelled",
    async (name, rest) => {
      const { done, world, queue, id, job } = await run(rest);
      const error = name === "uses up its attempts" ? expect.stringContaining("Mail failed") : BLOCKED.error;
      expect({ done, error: job.blocked?.error }).toEqual({ done: ["charge"], error });
      await queue.cancel(id);
      await world.advance("30m");
      expect([done, (await queue.getJob(id))!.state]).toEqual([["charge", "refund"], "dead"]);
    },
  );

  it("completes if it goes on, also after a step's failed attempt", async () => {
    const { done, job } = await run(async ({ step }, invoice) => {
      isLost(() => invoice.amount);
      return await step.run("mail", ({ attempt }) => (attempt === 1 ? failing(invoice) : isLost(() => invoice.amount)));
    });
    expect([done, job.state, job.returnValue]).toEqual([["charge"], "completed", true]);
  });
});

it.each(reactions("mail"))("a workflow in a sandbox is blocked if it %s", async (_, rest) => {
  const { done, table } = order(rest);
  const { add, world, queue } = await sandboxedWorker(table);
  const id = await add("flow");
  await world.advance(600_000);
  const { blocked } = (await queue.getJob(id))!;
  expect({ done, error: blocked?.error }).toEqual(BLOCKED);
});

it("a workflow that runs beside the reader is still undone", async () => {
  const { done, effect } = effectLog();
  let onRead!: () => void;
  const read = new Promise<void>((resolve) => {
    onRead = resolve;
  });
  const { world, queue } = stepWorld(
    async (job, { step }) => {
      await step.run("charge", () => {}, { undo: effect(`refund ${job.name}`) });
      const invoice = await step.run("read", () => new Invoice());
      if (job.name === "reader" && isLost(() => invoice.amount)) onRead();
      await read;
      throw new UnrecoverableError("Declined");
    },
    { worker: { concurrency: 2 } },
  );
  await queue.add("other", {});
  await queue.add("reader", {});
  await world.advance("10m");
  expect(done).toEqual(["refund other"]);
});
