/** Runs a program under virtual time. */

import type { Handler } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { packIn } from "../packing.ts";
import type { Program } from "./generator.ts";

/** What the function does with the program's value. With `succeed`, it returns a string instead. */
export type Manner = "return" | "throw" | "succeed";

/** What a user sees of the order. */
export interface View {
  readonly status: "completed" | "dead" | "clean-up failed" | "alive";
  readonly effects: string;
}

/** Returns the order's view after the program's waits, and after its ending. */
export async function play(program: Program, manner: Manner, build: Build): Promise<[View, View]> {
  await using world = build.testing.createTestWorld();
  const { ifExhausted, workerAttempts: attempts } = program;
  const effects: string[] = [];
  let isRepaired = manner === "succeed";

  function work(): unknown {
    if (isRepaired) return "done";
    const value = valueOf(program, build);
    if (manner === "return") return value;
    throw value instanceof Error ? value : new Error(`HTTP ${value.status}`);
  }

  const handlers = handlersOf(program, { build, effects, work: program.isAsync ? async () => await work() : work });
  const options = { attempts, removeOnComplete: false, ...(ifExhausted && { workflows: { order: { ifExhausted } } }) };
  const { areAttemptsDefined, ownAttempts } = program;
  const defaultJobOptions = areAttemptsDefined && ownAttempts !== undefined ? { attempts: ownAttempts } : {};
  const queues = { packing: { defaultJobOptions } };
  const startWorkers = () => ["orders", "packing"].map((name) => world.worker(name, handlers, { ...options, queues }));
  const orders = world.queue("orders");
  const { id } = await orders.add("order", {});

  async function view(): Promise<View> {
    const { state, cleanUp } = (await orders.getJob(id))!;
    const status = state === "completed" || state === "dead" ? state : "alive";
    return { status: cleanUp === "failed" ? "clean-up failed" : status, effects: effects.join() };
  }

  let workers = startWorkers();
  for (const ms of program.waitsMs) {
    await world.advance(ms);
    await Promise.all(workers.map((worker) => worker.close()));
    workers = startWorkers();
  }
  const before = await view();
  if (program.ending === "cancellation") await orders.cancel(id);
  else {
    isRepaired = true;
    if ((await orders.getJob(id))?.blocked !== undefined) await orders.retry(id);
  }
  await world.advance("2h");
  return [before, await view()];
}

function valueOf({ value }: Program, { api }: Build): Error | Response {
  if (typeof value === "number") return new Response(null, { status: value });
  if (value === "snooze") return api.snooze("10m");
  return value === "error" ? new TypeError("Out of boxes") : new api.UnrecoverableError("No such address");
}

function handlersOf(
  { place, hasUndo, ownAttempts, areAttemptsDefined }: Program,
  { build, effects, work }: { build: Build; effects: string[]; work: () => unknown },
): Record<string, Handler> {
  const effect = (name: string) => () => void effects.push(name);
  return {
    async order(_, context) {
      const { step } = context;
      await step.run("charge", effect("charge"), hasUndo ? { undo: effect("refund") } : {});
      if (place === "handler") return work();
      if (place === "undo") {
        await step.run("pack", () => {}, { undo: work });
        throw new build.api.UnrecoverableError("Fraud");
      }
      await packIn(place, context, { work, ownAttempts: areAttemptsDefined ? undefined : ownAttempts });
      return await step.run("ship", effect("ship"));
    },
    fulfil: (_, context) => packIn("step", context, { work, ownAttempts }),
    pack: work,
  };
}
