/** The bulk commands spare a job that an undo has added, say so, and give it up with --force. */

import { expect, it } from "vitest";
import { Worker } from "../../../../src/index.ts";
import { setupStore } from "../store.ts";

/** The queue `bank` has a refund and another job in the lane `acme`. */
async function setup() {
  const store = setupStore();
  const opts = { lane: "acme" };
  await using worker = new Worker(
    "mail",
    (_, { step }) => step.shield(() => step.add("refund", { queueName: "bank", name: "refund", opts })),
    { connection: store.engine },
  );
  const completed = new Promise((resolve) => worker.once("completed", resolve));
  await store.queue.add("order", {});
  await completed;
  await store.run(["add", "bank", "other", "{}", "--lane", "acme"]);
  return store;
}

it.each([
  [["search", "bank", "--lane", "acme", "--cancel"], "cancelled"],
  [["search", "bank", "--state", "pending", "--remove"], "removed"],
  [["clean", "bank", "--state", "pending", "--older-than", "0s", "--lane", "acme"], "removed"],
  [["drain", "bank", "--lane", "acme"], "removed"],
  [["drain", "bank", "--lanes"], "removed"],
])("%j", async (args, field) => {
  const { runJson } = await setup();
  expect((await runJson([...args, "--yes"])).json).toMatchObject({ [field]: 1, skipped: { undo_owed: { count: 1 } } });
  expect((await runJson([...args, "--yes", "--force"])).json).toMatchObject({ [field]: 1 });
});

it("obliterate names the job", async () => {
  const { run } = await setup();
  await run(["pause", "bank"]);
  expect((await run(["obliterate", "bank", "--yes"])).err).toContain("an undo or a shield has added job");
});
