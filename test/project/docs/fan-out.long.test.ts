/** The sample of docs/guide/streams.md, which starts two workflows from one event, when a record comes twice. */

import { expect, it, onTestFinished, vi } from "vitest";
import { defineQueue, EventStream, Queue, StreamConsumer, typed } from "../../../src/index.ts";
import { runInScope } from "./load-recipe.ts";
import { blocksOf } from "./page.ts";

const [code = ""] = blocksOf("docs/guide/streams.md")[0]!.code.split("const signUps");

it("starts each workflow once, although the first job is gone when its record comes again", async () => {
  vi.stubEnv("ECHOMQ_URL", "memory:fan-out-recipe");
  const { workflows, onSignUp } = await runInScope<{ workflows: Queue; onSignUp(name: string): StreamConsumer }>(
    code,
    { defineQueue, Queue, StreamConsumer, typed },
    ["workflows", "onSignUp"],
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
