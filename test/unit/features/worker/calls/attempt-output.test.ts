/** What a handler and the log learn when output cannot be stored. */

import { expect, it, vi } from "vitest";
import { OutputCommands } from "../../../../../src/features/output/output-commands.ts";
import type { Handler } from "../../../../../src/index.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { codeOf } from "../../../../support/errors.ts";
import { broken } from "../../../../support/worlds/remote-engine.ts";
import { codecWith } from "../handler/handler-parts.ts";
import { watchedWorker } from "../watched-worker.ts";

const REFUSED = new EchoMQError("permission", "NOPERM");
const outcomeOf = (write: Promise<void>) => write.then(() => "stored", codeOf);

it.each([
  ["is refused ends the run's output", REFUSED, ["stored", "permission", "permission"], "could not store output"],
  ["meets an outage is repeated", broken(), ["stored", "stored", "stored"], "waiting for the server"],
])("a write that %s, and the job completes", async (_, error, expected, warning) => {
  const { world, engine, start, events, logger } = watchedWorker();
  await world.add();
  engine.faultOf = ({ args }) =>
    world.elapsedMs === 0 && args.join().includes("second") ? { error, when: "before" } : undefined;
  const outcomes: unknown[] = [];
  start(async (_, { output }) => {
    for (const chunk of ["first", "second", "third"]) {
      if (chunk === "third") await world.pause(5);
      outcomes.push(await outcomeOf(output(chunk)));
    }
  });
  await world.advance(100);
  expect([outcomes, events, logger.messages("warn")]).toEqual([
    expected,
    ["completed"],
    [expect.stringContaining(warning)],
  ]);
});

it("a retry that cannot read the earlier output adds nothing to it", async ({ onTestFinished }) => {
  const { world, start } = watchedWorker({ attempts: 2, backoff: 5 });
  const open = vi.spyOn(OutputCommands.prototype, "open").mockRejectedValue(REFUSED);
  onTestFinished(() => open.mockRestore());
  await world.add();
  const outcomes: unknown[] = [];
  start(async (_, { output }) => {
    outcomes.push(await outcomeOf(output("text")));
    throw new Error("again");
  });
  await world.advance(20);
  expect(outcomes).toEqual(["stored", "permission"]);
});

it("with an async codec, only the oversized chunk is rejected, and the job waits for the last one", async () => {
  const { world, start, events } = watchedWorker();
  await world.add();
  let outcomes: Promise<unknown>[] = [];
  start(
    (_, { output }) => {
      outcomes = ["x".repeat(2 ** 18), "small"].map((chunk) => output(chunk).then(() => "stored", String));
    },
    { codec: codecWith({ encode: () => world.pause(40) }) },
  );
  await world.advance(39);
  expect(events).toEqual([]);
  await world.advance(10);
  expect([...(await Promise.all(outcomes)), ...events]).toEqual([
    expect.stringContaining("Split it"),
    "stored",
    "completed",
  ]);
});

it.each([
  { delayMs: 1000, warnings: [] },
  { delayMs: 7_200_000, warnings: [expect.stringContaining("could not store output") as unknown] },
])("a handler that has returned in time completes, although its output takes $delayMs ms", async (row) => {
  const { world, start, events, logger } = watchedWorker();
  await world.add();
  const encode = () => world.pause(row.delayMs);
  const handler = vi.fn<Handler>((_, { output }) => void output("chunk"));
  start(handler, { timeout: 30, codec: codecWith({ encode }) });
  await world.advance(Math.min(row.delayMs, 3_600_000) - 1);
  expect(events).toEqual([]);
  await world.advance(100);
  expect({ events, warnings: logger.messages("warn") }).toEqual({ events: ["completed"], warnings: row.warnings });
  expect(handler).toHaveBeenCalledOnce();
});
