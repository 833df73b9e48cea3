/** A write that is not awaited never ends the process. Vitest fails the run on an unhandled rejection. */

import { expect, it } from "vitest";
import { stepWorld, timedWorld, untilAborted } from "../steps/step-world.ts";
import { collect, shown } from "./watcher.ts";

it("skips chunks that cannot be stored", async () => {
  const { queue, started } = stepWorld((_, { output }) => {
    for (const chunk of ["a", undefined, "x".repeat(300_000), "b"]) void output(chunk);
  });
  expect(shown(await collect(queue.watch((await started()).id)).done)).toEqual(["a", "b"]);
});

it("skips a chunk that arrives after its step was cancelled", async () => {
  let deliver!: () => void;
  const { queue, started, finished } = timedWorld("1s", (_, { step, output }) =>
    step.run("draft", (context) => {
      void new Promise<void>((resolve) => (deliver = resolve)).then(() => void output("late"));
      return untilAborted(context);
    }),
  );
  const job = await started();
  await queue.cancel(job.id);
  await finished(job, "dead");
  deliver();
  expect(shown(await collect(queue.watch(job.id)).done)).toEqual([]);
});
