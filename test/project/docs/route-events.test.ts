/**
 * The recipe for routing events has each effect once and in order, wherever its router fails. The faults strike
 * between any two commands, which `checkFaults` does not try.
 *
 * @module-tag slow
 */

import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished } from "vitest";
import { borrowed } from "../../../src/core/support/engine-lease.ts";
import * as api from "../../../src/index.ts";
import { Outbox, outboxMigration } from "../../../src/integrations/outbox/index.ts";
import { RelayCore } from "../../../src/integrations/outbox/relay.ts";
import { createTestWorld, type TestWorld } from "../../../src/integrations/testing/index.ts";
import { SimulatedProcess } from "../../support/simulated-process.ts";
import { before, codeOf, runSample } from "./faults/run-sample.ts";
import { accountHandlers, type RouterRecipe } from "./router-fixture.ts";

const CODE = before("// Try it", codeOf("docs/recipes/route-events.md"));

const PAID = ["ada: invoice", "ada: upgrade", "ada: welcome"];

/** Runs the recipe in a process of its own. */
async function launch(world: TestWorld, number: number) {
  const process = new SimulatedProcess({ api, engine: world.connection, latencyMs: 0, number });
  const recipe = await runSample<RouterRecipe>(process, CODE, {});
  return { ...recipe, process };
}

/** Starts the handlers of the routed jobs. The function that it returns lets them all end, and lists their effects. */
function watchEffects(world: TestWorld, { accounts }: RouterRecipe) {
  const effects = new Map<string, string>();
  world.worker(
    accounts,
    accountHandlers((key, effect) => void effects.set(key, effect), "5m"),
  );
  return async () => {
    // `drain` would wait for the handler of a crashed router.
    await world.clock.advance(15 * 60_000);
    return [...effects.values()].sort();
  };
}

/** Routes two events after `strike` has armed a fault in the router. A second router then does what is left. */
async function routeThrough(strike: (process: SimulatedProcess) => void) {
  const world = createTestWorld();
  try {
    const first = await launch(world, 1);
    const effects = watchEffects(world, first);
    strike(first.process);
    const events = world.queue(first.events);
    await events.addBulk(["signedUp", "paid"].map((name) => ({ name, data: { user: "ada" } })));
    await world.clock.advance(1000);
    first.process.heal();
    await launch(world, 2);
    return await effects();
  } finally {
    await world.close();
  }
}

it("has each effect once after a crash or a lost reply at any command", { timeout: 120_000 }, async () => {
  let commands = 0;
  for (let hasCrashed = true; hasCrashed; commands++) {
    hasCrashed = false;
    const crashed = await routeThrough((process) => process.crashAfter(commands + 1, () => (hasCrashed = true)));
    const retried = await routeThrough((process) => process.loseReplyAfter(commands));
    expect({ commands, crashed, retried }).toEqual({ commands, crashed: PAID, retried: PAID });
  }
  // Each of the six steps sends several.
  expect(commands).toBeGreaterThan(12);
});

it("routes the committed events of an outbox in each user's order, and leaves other users alone", async () => {
  const world = createTestWorld();
  const database = new DatabaseSync(":memory:");
  database.exec(outboxMigration("sqlite"));
  const recipe = await launch(world, 1);
  const effects = watchEffects(world, recipe);
  const outbox = new Outbox(recipe.events);
  for (const [name, user, end] of [
    ["signedUp", "ada", "COMMIT"],
    ["signedUp", "bob", "COMMIT"],
    ["paid", "bob", "ROLLBACK"],
    ["paid", "ada", "COMMIT"],
  ] as const) {
    database.exec("BEGIN");
    outbox.add(database, name, { user });
    database.exec(end);
  }

  const relay = new RelayCore(borrowed(world.connection), { database });
  onTestFinished(async () => {
    await world.close();
    database.close();
  });
  await world.clock.advance(1000);
  await relay.close();

  expect(await effects()).toEqual([...PAID, "bob: nag", "bob: welcome"]);
});
