/**
 * Runs a program under virtual time, and checks whether and when its workflow gives up
 * (docs/guide/workflow-failures.md, "When the attempts are used up").
 */

import type { Queue } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import type { Check } from "../../runner/checker.ts";
import { runnerOf } from "../../runner/runner.ts";
import { generateProgram, MINUTE_MS, type Program } from "./generator.ts";
import { type Ledger, shopOf } from "./shop.ts";

const RETRIES_MS = 22 * 60 * MINUTE_MS;
const ATTEMPTS_DEFAULT = 10;

/** What the rules say of an outage that lasts: the order gives up after so many calls or 22 hours, or never. */
function limitOf(program: Program): number | "22 hours" | "never" {
  const { ifExhausted, attempts, place, ownAttempts } = program;
  if (ownAttempts !== undefined) return ownAttempts;
  // A last try that throws before the stored steps counts as a mismatch.
  const isMismatch = place === "middleware" && !program.fallsBack;
  if (ifExhausted === "dead" || (ifExhausted === undefined && attempts?.count === 1)) {
    if (place === "called workflow") return "22 hours";
    if (isMismatch) return "never";
    return place === "called job" ? ATTEMPTS_DEFAULT : (attempts?.count ?? ATTEMPTS_DEFAULT);
  }
  const staysBlocked = ifExhausted === "block" || program.undo === "owed" || isMismatch;
  return staysBlocked || place.includes("call") ? "never" : (attempts?.count ?? "22 hours");
}

export const { checkSeeds } = runnerOf({ generate: generateProgram, play });

async function play(program: Program, build: Build, check: Check): Promise<void> {
  await using world = build.testing.createTestWorld();
  const ledger: Ledger = { isDown: false, effects: [], calls: [] };
  const { orders, id } = await placeOrder(program, ledger, { world, build });
  const read = async () => (await orders.getJob(id))!;
  const before = ledger.effects.splice(0).join();
  check("the order has begun", before === (program.undo === "rolled back" ? "charge,refund" : "charge"));

  ledger.isDown = true;
  await world.advance(program.outageMs);
  const limit = limitOf(program);
  const isLong = program.outageMs > RETRIES_MS;
  const hasLastTry = typeof limit === "number" || (limit === "22 hours" && isLong);
  const givesUp = hasLastTry && !program.fallsBack;
  const owesRefund = givesUp && program.undo === "owed";
  const { effects } = ledger;
  const { state, blocked } = await read();
  checkCalls(program, { calls: ledger.calls, hasLastTry }, check);
  if (owesRefund && program.isBankDown) check("a failing undo blocks", blocked?.expected === "charge");
  else if (givesUp) check("the order is dead", state === "dead");
  else if (!hasLastTry && program.place !== "middleware") {
    check("an outage runs nothing", effects.length === 0 && state !== "dead");
    if (limit === "never") check("the order is blocked", blocked?.reason === "failing");
    check("the retries stop after 22 hours", (blocked?.stopped === "expired") === isLong);
  }

  ledger.isDown = false;
  if (isLong) await orders.promoteJobs({ blocked: true });
  await world.advance(program.place === "beside a call" ? "2d" : "30m");
  const expected = givesUp ? [...(owesRefund ? ["refund"] : []), ...(program.hasHook ? ["alert"] : [])] : ["ship"];
  check(`the effects are ${expected.join()}`, effects.toSorted().join() === expected.toSorted().join());
  check("the order ends", (await read()).state === (givesUp ? "dead" : "completed"));
  if (givesUp) {
    const outcome = await orders.retry(id).catch(() => "refused");
    check("only an order that was not refunded can continue", outcome === (owesRefund ? "refused" : "ok"));
  }
}

/** Checks the calls that the outage has met, given as their `isLastAttempt`. */
function checkCalls(
  program: Program,
  { calls, hasLastTry }: { calls: readonly boolean[]; hasLastTry: boolean },
  check: Check,
): void {
  const limit = limitOf(program);
  const least = Math.min(program.outageMs, RETRIES_MS) / (10 * MINUTE_MS);
  const isCountRight = typeof limit === "number" ? calls.length === limit : calls.length >= least;
  // Middleware cannot know that its error will count as a mismatch.
  const isLastRight = program.place === "middleware" || calls.indexOf(true) === (hasLastTry ? calls.length - 1 : -1);
  check(`${calls.length} calls fit the limit of ${limit}`, isCountRight);
  check("only the last try says so", isLastRight);
}

/** Starts the workers, and runs an order until it waits for its review. */
async function placeOrder(
  program: Program,
  ledger: Ledger,
  { world, build }: { world: ReturnType<Build["testing"]["createTestWorld"]>; build: Build },
): Promise<{ orders: Queue; id: string }> {
  const { order, middleware, parts } = shopOf(program, ledger);
  const setting = program.ifExhausted && { ifExhausted: program.ifExhausted };
  const attemptsOn = (place: string) => (program.attempts?.on === place ? { attempts: program.attempts.count } : {});
  const quiet = { removeOnComplete: false, heartbeatInterval: "1m" } as const;
  const options = { ...quiet, ...attemptsOn("worker") };
  if (program.isDefined) {
    const shop = build.api.defineQueue("orders", { workflows: { order: { ...setting } } });
    world.worker(shop, shop.handlers({ order: order as never }, { use: [middleware] }), options);
  } else world.worker("orders", { order }, { ...options, ...(setting && { workflows: { order: setting } }) });
  world.worker("packing", parts, quiet);
  const orders = world.queue("orders", { defaultJobOptions: attemptsOn("queue") });
  const { id } = await orders.add("order", {}, attemptsOn("job"));
  await world.advance("1s");
  return { orders, id };
}
