/** Every place that takes options refuses an unknown one, and some of those refusals do not undo a workflow. */

import { expect, it, onTestFinished } from "vitest";
import {
  BatchWorker,
  defineQueue,
  FlowRelay,
  Limiter,
  type Queue,
  RateLimitError,
  Scheduler,
} from "../../../../src/index.ts";
import { createTestWorld, type TestWorld } from "../../../../src/integrations/testing/index.ts";
import { Flows } from "../../../../src/low-level.ts";
import { PLACEHOLDER_ID } from "../../../../src/protocol/shared-values.ts";
import { errorOf } from "../../../support/errors.ts";

function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  return { world, queue: world.queue("mail"), connection: world.connection };
}

type Use = (scene: { world: TestWorld; queue: Queue; connection: TestWorld["connection"] }) => unknown;

const rate = { max: 5, duration: "1s", way: "bucket" } as never;
const child = { id: PLACEHOLDER_ID, queue: "", policy: "fp", key: "", stands: PLACEHOLDER_ID } as never;
const beat = { beat: "3s" } as object;

const USES: [place: string, use: Use][] = [
  ["a worker's lookAhead", ({ world }) => world.worker("q", () => {}, { lookAhead: 0 } as never)],
  ["a worker's beat", ({ world }) => world.worker("q", () => {}, beat)],
  ["a worker's ifInvalid", ({ world }) => world.worker("q", () => {}, { ifInvalid: "fail" } as never)],
  ["a worker's pump", ({ world }) => world.worker("q", () => {}, { pump: false } as never)],
  [
    "a batch worker's lookAhead",
    ({ connection }) => new BatchWorker("q", () => {}, { connection, lookAhead: 1 } as never),
  ],
  ["a batch worker's beat", ({ connection }) => new BatchWorker("q", () => {}, { connection, ...beat })],
  ["a scheduler's beat", ({ connection }) => new Scheduler(["q"], { connection, ...beat })],
  ["a relay's beat", ({ connection }) => new FlowRelay(["q"], { connection, ...beat })],
  ["a queue's rate", ({ queue }) => queue.setLimits({ rate })],
  ["the default rate of lanes", ({ queue }) => queue.setLimits({ lanes: { rate } })],
  ["a name's rate", ({ queue }) => queue.setLimits({ names: { send: rate } })],
  ["a lane's rate", ({ queue }) => queue.lane("a").rate(rate)],
  ["a definition's rate", () => defineQueue("q", { jobs: { send: {} }, limits: { rate } })],
  ["a limiter's rate", ({ connection }) => new Limiter("api", { connection, rate })],
  ["drain", ({ queue }) => queue.drain({ schedule: true } as never)],
  ["a fault", ({ world }) => world.faults.rejectNext({ verb: "ADMIT" } as never)],
  ["a known child", ({ connection }) => new Flows(connection).expect("q", PLACEHOLDER_ID, [child])],
];

it.each(USES)("an unknown option is refused: %s", async (_, use) => {
  expect(await errorOf((async () => await use(setup()))())).toMatchObject({ code: "unknown_option" });
});

it.each<[string, Use]>([
  ["a message for RateLimitError", () => new RateLimitError("1s", "slow down" as never)],
  ["a cause for RateLimitError", () => new RateLimitError("1s", { cause: 1 } as never)],
  ["a flag for cancel", ({ queue }) => queue.cancel(PLACEHOLDER_ID, "", true as never)],
])("the refusal of %s blocks a workflow that is set to die, and neither undoes nor repeats a step", async (_, use) => {
  const scene = setup();
  const { world } = scene;
  const done: string[] = [];
  const shop = defineQueue("shop", { workflows: { order: { ifExhausted: "dead", opts: { attempts: 1 } } } });
  world.worker(shop, {
    async order(_job, { step }) {
      await step.run("charge", () => void done.push("charge"), { undo: () => void done.push("refund") });
      await step.run("wrong call", async () => void (await use(scene)));
    },
  });
  const queue = world.queue(shop);
  await queue.add("order", {});
  await world.ports.clock.advance(60_000);
  expect({ done, blocked: await queue.getBlockedCount() }).toEqual({ done: ["charge"], blocked: 1 });
});
