/**
 * Orders on a queue by name whose handler never calls `step.version`, in the states in which an upgrade can meet them.
 *
 * Release 0.12.0 guessed what changed code means for such a job, and ran every step after its cancellation. Each order
 * starts there, on virtual time, and moves to this checkout by an export. The effects are those of both releases.
 */

import { beforeAll, describe, expect, it } from "vitest";
import type { DurationInput, Step } from "../../../src/index.ts";
import { type Act, openShop, type Part, type Shop } from "./moving-order.ts";
import { BUILD_MS_MAX, type Build, currentBuild, releasedBuild } from "./release.ts";

let old: Build;

beforeAll(async () => {
  old = await releasedBuild("0.12.0");
}, BUILD_MS_MAX);

type Action = (shop: Shop) => unknown;

const SLOW = { backoff: "1h" } as const;
const nothing: Part = () => {};

/** An order that refunds in a `catch` block. `top` precedes its first step, and `middle` the approval. */
const caught =
  ({ top = nothing, middle = nothing } = {}): Part =>
  async (context, act) => {
    const { step } = context;
    await top(context, act);
    await step.run("charge", act("charge"));
    try {
      await middle(context, act);
      await step.wait("approve");
      await step.run("ship", act("ship"), { attempts: 3, ...SLOW });
    } catch (error) {
      await step.run("refund", act("refund"), SLOW);
      await step.run("mail", act("mail"));
      throw error;
    }
  };

/** An order with undos. `middle` is between its two steps. */
const undone =
  (middle = nothing): Part =>
  async (context, act) => {
    const { step } = context;
    await step.run("reserve", act("reserve"), { undo: act("release") });
    await middle(context, act);
    await step.run("charge", act("charge"), { undo: act("refund"), ...SLOW });
    await step.wait("approve");
    await step.run("ship", act("ship"), SLOW);
  };

const book = async (step: Step, act: Act, item: string) => {
  await step.run(item, act(item));
  try {
    await step.wait(`${item}-ok`);
  } finally {
    await step.run(`free-${item}`, act(`free-${item}`), SLOW);
  }
};
const parallel: Part = ({ step }, act) => Promise.all([book(step, act, "car"), book(step, act, "hotel")]);

const check: Part = ({ step }, act) => step.run("check", act("check"));
const pause: Part = ({ step }) => step.sleep("pause", "9d");
const packing = (key: string) => ({ [key]: { queueName: "orders", name: "pack", opts: { delay: "2h" } } }) as const;
const pack: Part = ({ children }) => children.run(packing("box"));
const packUnnamed =
  (key: string): Part =>
  ({ children }) =>
    children.add(packing(key)).then(() => children.wait());
const twoWaits = caught({ top: packUnnamed("box"), middle: packUnnamed("label") });

/** The guide's repair for the step `check`, which a deploy has added or removed without a guard. */
const repaired = caught({
  top: ({ step }) => step.version(1),
  middle: (context, act) => context.step.has("check") && check(context, act),
});

const deploy =
  (code: Part): Action =>
  (shop) =>
    shop.deploy(code);
const down =
  (name: string): Action =>
  (shop) =>
    shop.down.add(name);
const pass =
  (time: DurationInput): Action =>
  (shop) =>
    shop.pass(time);
const approve: Action = (shop) => shop.queue.send("o", "approve").then(() => shop.pass("1m"));
const cancel: Action = (shop) => shop.queue.cancel("o").then(() => shop.pass("1m"));
const cleanUp: Action = (shop) => shop.queue.retry("o", { cleanUp: true });

/** The job must be listed as blocked, and must have had no effect in this release. */
const isBlocked =
  (effects: string): Action =>
  async (shop) => {
    await shop.pass("2h");
    expect([await shop.queue.getBlockedCount(), shop.effects.join(" ")]).toEqual([1, effects]);
  };

/** What 0.12.0 does, what this checkout does then, and every effect in the end. */
type Story = readonly [title: string, before: Action[], after: Action[], effects: string];

const UNCHANGED: readonly Story[] = [
  ["waits, and is approved", [deploy(caught())], [deploy(caught()), approve], "charge ship"],
  ["waits, and is cancelled", [deploy(caught())], [deploy(caught()), cancel], "charge refund mail"],
  [
    "has a cancellation that no worker has seen",
    [deploy(caught()), (shop) => shop.stop(), cancel],
    [deploy(caught())],
    "charge refund mail",
  ],
  [
    "is in a catch block after a cancellation",
    [down("refund"), deploy(caught()), cancel],
    [deploy(caught())],
    "charge refund mail",
  ],
  [
    "is in a catch block after a failure",
    [down("ship"), down("refund"), deploy(caught()), approve, pass("150m")],
    [deploy(caught())],
    "charge refund mail",
  ],
  [
    "has died in a catch block",
    [down("refund"), deploy(caught()), cancel, pass("5h")],
    [deploy(caught()), cleanUp],
    "charge refund mail",
  ],
  [
    "is in a parallel finally block",
    [down("free-car"), deploy(parallel), cancel],
    [deploy(parallel)],
    "car hotel free-hotel free-car",
  ],
  [
    "is between two attempts of a step",
    [down("ship"), deploy(undone()), approve],
    [deploy(undone())],
    "reserve charge ship",
  ],
  ["is in an undo", [down("refund"), deploy(undone()), cancel], [deploy(undone())], "reserve charge refund release"],
  [
    "has died in an undo",
    [down("refund"), deploy(undone()), cancel, pass("5h")],
    [deploy(undone()), cleanUp],
    "reserve charge release refund",
  ],
  [
    "waits for children before any step",
    [deploy(caught({ top: pack }))],
    [deploy(caught({ top: pack })), approve],
    "pack charge ship",
  ],
  [
    "has waited for children before any step",
    [deploy(caught({ top: pack })), pass("3h")],
    [deploy(caught({ top: pack })), approve],
    "pack charge ship",
  ],
  [
    "is in its second unnamed wait for children",
    [deploy(twoWaits), pass("3h")],
    [deploy(twoWaits), pass("3h"), approve],
    "pack charge pack ship",
  ],
  [
    "has passed two unnamed waits for children",
    [deploy(twoWaits), pass("5h")],
    [deploy(twoWaits), approve],
    "pack charge pack ship",
  ],
];

const gated: Part = async (context, act) => {
  if ((await context.step.run("gate", () => "open")) !== "open") throw new Error("The gate is closed");
  await caught()(context, act);
};

const CHANGED: readonly Story[] = [
  [
    "has run a step that a deploy added",
    [deploy(caught()), deploy(caught({ middle: check })), (shop) => shop.queue.send("o", "other"), pass("1m")],
    [deploy(caught({ middle: check })), approve],
    "charge check ship",
  ],
  [
    "has yet to meet a step that a deploy added",
    [deploy(caught())],
    [deploy(caught({ middle: check })), cancel, isBlocked("charge"), deploy(repaired)],
    "charge refund mail",
  ],
  [
    "has a step that a deploy removed",
    [deploy(caught({ middle: check }))],
    [deploy(caught()), approve, isBlocked("charge check"), deploy(repaired)],
    "charge check ship",
  ],
  [
    "is in a catch block behind a step that a dry run has skipped",
    [down("refund"), deploy(caught()), deploy(caught({ middle: pause })), cancel],
    [deploy(caught({ middle: pause })), isBlocked("charge"), deploy(caught())],
    "charge refund mail",
  ],
  [
    "is in a catch block behind a step that a dry run has let run",
    [down("refund"), deploy(caught()), deploy(caught({ middle: check })), cancel],
    [deploy(caught({ middle: check }))],
    "charge check refund mail",
  ],
  [
    "is in an undo behind a step that its replay has skipped",
    [down("refund"), deploy(undone()), cancel, deploy(undone(check)), pass("1h")],
    [deploy(undone(check)), isBlocked("reserve charge"), deploy(undone())],
    "reserve charge refund release",
  ],
  [
    "has died after a dry run missed its catch block",
    [deploy(caught()), deploy(gated), cancel, pass("1h")],
    [deploy(caught()), cleanUp],
    "charge refund mail",
  ],
];

describe.each([
  ["unchanged code", UNCHANGED],
  ["changed code", CHANGED],
])("with %s, an order of 0.12.0 finishes if it", (_, stories) => {
  it.each(stories)("%s", async (_title, before, after, effects) => {
    const first = await openShop(old);
    for (const action of before) await action(first);
    const shop = await openShop(currentBuild(), await first.exported());
    for (const action of after) await action(shop);
    await shop.pass("3d");
    const { state, cleanUp } = await shop.job();
    expect({ state, effects: shop.effects.join(" ") }).toEqual({
      state: effects.endsWith("ship") ? "completed" : "dead",
      effects,
    });
    expect(cleanUp).not.toBe("failed");
  });
});
