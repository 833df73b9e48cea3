/** The recipe that starts several workflows from one event, when a record is delivered twice. */

import { expect, it, onTestFinished, vi } from "vitest";
import { EventStream, type Queue, type StreamConsumer } from "../../../src/index.ts";
import { loadRecipe } from "./load-recipe.ts";

it("starts each workflow once, although the first job is gone when its record comes again", async () => {
  vi.stubEnv("ECHOMQ_URL", "memory:fan-out-recipe");
  const { workflows, onSignUp } = await loadRecipe<{ workflows: Queue; onSignUp(name: string): StreamConsumer }>(
    "fan-out",
    { before: "const consumers", names: ["workflows", "onSignUp"] },
  );
  const add = workflows.add.bind(workflows);
  const outcomes: string[] = [];
  const delivered = new Promise<void>((resolve) => {
    vi.spyOn(workflows, "add").mockImplementation(async (...args) => {
      const job = await add(...args);
      await workflows.remove(job.id);
      const count = outcomes.push(`${job.name} ${job.outcome}`);
      if (count === 3) resolve();
      if (job.name === "trial" && job.outcome === "added") throw new Error("The reply was lost");
      return job;
    });
  });
  const consumers = ["welcome", "trial"].map((name) => onSignUp(name).on("failed", () => {}));
  const stream = new EventStream("accounts", "signed-up");
  onTestFinished(async () => {
    await Promise.all([...consumers, stream, workflows].map((part) => part.close()));
    vi.unstubAllEnvs();
  });
  await stream.append({ user: "ada" });
  await delivered;
  expect(outcomes.sort()).toEqual(["trial added", "trial deduplicated", "welcome added"]);
});
