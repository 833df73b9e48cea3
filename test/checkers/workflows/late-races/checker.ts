/**
 * Generates races between a payment and branches that sleep and work, while workers come and go. No branch may start
 * work once the payment is stored, and none may be held back before (docs/guide/parallel-steps.md).
 */

import type { Context, Step } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";

const MINUTE_MS = 60_000;
const WORK = ["run", "failing run", "call", "add", "inner race"] as const;

interface Part {
  readonly sleepMs: number;
  readonly work: (typeof WORK)[number];
}

export interface Program {
  readonly seed: number;
  /** The branches that compete with the payment. Each ends with a long sleep, so that the payment wins. */
  readonly losers: readonly (readonly Part[])[];
  /** The position of the payment's branch. */
  readonly paidAt: number;
  /** Whether a further branch takes `note` messages, which decide nothing. */
  readonly takesNotes: boolean;
  /** Each event follows a wait. `toggle` stops the worker or starts a new one. The payment is the last event. */
  readonly events: readonly { readonly afterMs: number; readonly event: "toggle" | "note" | "paid" }[];
}

function generateProgram(seed: number): Program {
  const draw = new Draw(seed, MINUTE_MS);
  const part = () => ({ sleepMs: draw.ms(0, 40), work: draw.oneOf(...WORK) });
  const losers = draw.times(1, 3, () => draw.times(1, 3, part));
  const events = draw.times(0, 4, () => ({ afterMs: draw.ms(0, 20), event: draw.oneOf("toggle", "toggle", "note") }));
  return {
    seed,
    losers,
    paidAt: draw.int(0, losers.length),
    takesNotes: draw.chance(0.3),
    events: [...events, { afterMs: draw.ms(0, 60), event: "paid" }],
  };
}

export const { checkSeeds } = runnerOf({ generate: generateProgram, play });

async function play(program: Program, build: Build, check: Check): Promise<void> {
  await using world = build.testing.createTestWorld();
  const started: string[] = [];
  const start = () => world.worker("invoices", (_, context) => race(program, context, started));
  const invoices = world.queue("invoices");
  world.worker("mail", ({ name }) => void started.push(name));
  let worker: ReturnType<typeof start> | undefined = start();
  const { id } = await invoices.add("dun", {}, { removeOnComplete: false });
  await world.drain();

  let servedMs = 0;
  for (const { afterMs, event } of program.events) {
    await world.advance(afterMs);
    if (worker !== undefined) servedMs += afterMs;
    if (event !== "toggle") await invoices.send(id, event, {});
    else if (worker === undefined) worker = start();
    else {
      await worker.close();
      worker = undefined;
    }
  }
  const before = started.splice(0);
  for (const [branch, [first]] of program.losers.entries()) {
    const wasDue = first!.sleepMs + MINUTE_MS < servedMs;
    if (wasDue) check("nothingIsHeldBackBeforeThePayment", before.includes(`${branch}-0`), `${branch}-0`);
  }

  await world.advance("10m");
  worker ??= start();
  await world.advance("3h");
  const { returnValue } = (await invoices.getJob(id))!;
  check("thePaymentWins", returnValue === "paid", `the winner is ${String(returnValue)}`);
  check("nothingStartsAfterThePayment", started.length === 0, started.join());
}

async function race({ losers, paidAt, takesNotes }: Program, { step }: Context, started: string[]): Promise<string> {
  const mail = (name: string) => ({ queueName: "mail", name, data: {} });
  const run = (own: Step, name: string) => own.run(name, () => void started.push(name));
  const work: Record<Part["work"], (own: Step, name: string) => Promise<unknown>> = {
    run,
    "failing run": (own, name) =>
      own.run(
        name,
        ({ attempt }) => {
          started.push(name);
          if (attempt < 3) throw new Error("Declined");
        },
        { backoff: "15m" },
      ),
    call: (own, name) => own.call(name, mail(name)),
    add: (own, name) => own.add(name, mail(name)),
    "inner race": (own, name) =>
      own.race(`race-${name}`, {
        work: (inner) => run(inner, name),
        late: (inner) => inner.sleep(`day-${name}`, "1d"),
      }),
  };
  const branches = losers.map((parts, branch): [string, (own: Step) => Promise<unknown>] => [
    `loser-${branch}`,
    async (own) => {
      for (const [at, part] of parts.entries()) {
        if (part.sleepMs > 0) await own.sleep(`sleep-${branch}-${at}`, part.sleepMs);
        await work[part.work](own, `${branch}-${at}`);
      }
      await own.sleep(`end-${branch}`, "30d");
    },
  ]);
  branches.splice(paidAt, 0, ["paid", (own) => own.wait("paid")]);
  if (takesNotes) branches.push(["notes", takeNotes]);
  return (await step.race("dunning", Object.fromEntries(branches))).winner;
}

async function takeNotes(step: Step): Promise<never> {
  for (let count = 0; ; count++) await step.wait(`note-${count}`, { for: "note" });
}
