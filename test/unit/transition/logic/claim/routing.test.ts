/** Claims by workers that handle different job names. */

import { expect, it } from "vitest";
import { claimScene } from "../../claim-scene.ts";

it.each([
  ["jobs", ["mail"]],
  ["slots", ["mail"]],
  ["jobs", null],
] as const)("where lanes share %s, a worker leaves a lane to one that handles %j", async (fairness, names) => {
  const q = await claimScene({ fairness });
  await q.register("other", names && [...names]);
  await q.register("w", ["default"]);
  await q.add("a1 b1", { name: "mail" });
  await q.add("c1 c2 1");
  expect([await q.claim(), await q.ring()]).toEqual(["c1 c2 1", "a b"]);
  q.worker = "other";
  expect(await q.claim()).toBe("a1 b1");
});

it.each(["paused", "silent", "closed", "for a longer name"])("no lane waits for a worker that is %s", async (how) => {
  const q = await claimScene();
  await q.register("other", [how === "for a longer name" ? "mails" : "mail"]);
  if (how === "paused") await q.queue.pauseWorker("other");
  if (how === "closed") await q.turn(0, "w", 1, 1000, 0, "null");
  q.clock.shift(2000);
  await q.register("w", ["default"]);
  if (how === "silent") q.clock.shift(8001);
  await q.add("a1", { name: "mail" });
  expect(await q.claim()).toBe("a1");
});

it("jobs that are passed to another worker stay ready, in the order of their priorities", async () => {
  const q = await claimScene();
  await q.register("other", ["default"]);
  await q.register("w", ["mail"]);
  await q.add("1", { priority: 7 });
  await q.add("2", { priority: 2 });
  await q.end(await q.claim(), "delay", 5000);
  expect([await q.claim(), await q.ring()]).toEqual(["", "@default"]);
  q.worker = "other";
  expect(await q.claim()).toBe("2 1");
});

it("a job that is passed to another worker keeps its lane", async () => {
  const q = await claimScene({}, "a1");
  await q.claim();
  await q.register("other", ["default"]);
  await q.register("w", ["mail"]);
  await q.end("a1", "delay", 5000);
  expect(await q.ring()).toBe("a");
});
