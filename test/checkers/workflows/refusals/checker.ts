/**
 * Runs a program under virtual time, and checks that an error that needs a deploy blocks the workflow and undoes
 * nothing, even if the code catches the error of a lost part (docs/guide/workflow-failures.md).
 */

import type { Queue } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import type { Check } from "../../runner/checker.ts";
import { runnerOf } from "../../runner/runner.ts";
import { generateProgram, MINUTE_MS, type Program } from "./generator.ts";
import { Cart, CONVERTING_SCHEMAS, handlersOf, type Ledger } from "./shop.ts";

const RETRY_MS_MAX = 10 * MINUTE_MS;
const RETRIES_MS = 22 * 60 * MINUTE_MS;

/** `ECHOMQ_URL` must be unset. */
export const { checkSeeds } = runnerOf({ generate: generateProgram, play });

async function play(program: Program, build: Build, check: Check): Promise<void> {
  await using world = build.testing.createTestWorld();
  const { ifExhausted, workerAttempts: attempts, ownAttempts, place } = program;
  const definition = build.api.defineQueue("tenants", { jobs: { sync: {} }, lane: () => "acme" });
  const tools = { build, tenants: world.queue(definition) as unknown as Queue, now: () => world.clock.now() };
  const ledger: Ledger = { isCorrected: false, effects: [], callTimes: [] };
  const handlers = handlersOf(program, ledger, tools);
  const options = { attempts, removeOnComplete: false, ...(ifExhausted && { workflows: { order: { ifExhausted } } }) };
  const schemas = program.mistake === "transform" ? { schemas: CONVERTING_SCHEMAS } : {};
  const startWorkers = () =>
    ["orders", "packing"].map((name) => world.worker(name, handlers, { ...options, ...schemas }));
  const orders = world.queue("orders");
  const { id } = await orders.add("order", new Cart());
  const startedAt = world.clock.now();

  async function checkEnd(state: string, effects: string): Promise<void> {
    check(`the order ends as ${state}`, (await orders.getState(id)) === state);
    check(`the effects are ${effects}`, ledger.effects.join() === effects);
  }

  const isRetried = () => ownAttempts === undefined && world.clock.now() - startedAt < RETRIES_MS - RETRY_MS_MAX;

  async function checkWait(): Promise<void> {
    const { callTimes, effects } = ledger;
    const lastCallAt = callTimes.at(-1) ?? -Infinity;
    const { state, blocked } = (await orders.getJob(id))!;
    check("nothing is undone or repeated", effects.join() === "charge");
    check("the order stays alive", state !== "dead" && state !== "completed");
    if (place.includes("step")) check("the order is blocked", blocked?.reason === "failing");
    check("own attempts limit the calls", callTimes.length <= (ownAttempts ?? Infinity));
    if (isRetried()) check("the retries go on", world.clock.now() - lastCallAt <= RETRY_MS_MAX);
    // A plain job's 22 hours begin after its attempts, and its last retry can be due just after them.
    check("the retries stop", lastCallAt - startedAt <= RETRIES_MS + 2 * RETRY_MS_MAX);
  }

  let workers = startWorkers();
  for (const ms of program.waitsMs) {
    await world.advance(ms);
    await checkWait();
    await Promise.all(workers.map((worker) => worker.close()));
    workers = startWorkers();
  }

  if (program.ending === "cancellation") {
    await orders.cancel(id);
    await world.advance("1m");
    await checkEnd("dead", "charge,refund");
  } else {
    ledger.isCorrected = true;
    if (!isRetried()) {
      // A plain job is never listed as blocked.
      const filter = place === "called job" || place === "child" ? {} : { blocked: true };
      await world.queue(place.includes("step") ? "orders" : "packing").promoteJobs(filter);
    }
    await world.advance(RETRY_MS_MAX + MINUTE_MS);
    await checkEnd("completed", "charge,ship");
  }
}
