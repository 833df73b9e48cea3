import { expect, it } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { errorOf } from "../../../support/errors.ts";
import { archiveWorld, closed, lastingStore } from "../../../support/history/archive-world.ts";
import { sqliteDatabase } from "../../../support/history/databases.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

it.each([
  undefined,
  {},
  "user:7",
  { tag: undefined },
  { tag: "" },
  { name: "run" },
  { tag: "a", id: "b" },
  { tag: "a", lane: undefined },
])("eraseHistory refuses the subject %j", async (subject) => {
  expect(await errorOf(openWorld().queue("mail").eraseHistory(subject))).toMatchObject({ code: "invalid_option" });
});

it("eraseHistory refuses an empty ID", async () => {
  expect(await errorOf(openWorld().queue("mail").eraseHistory({ id: "" }))).toMatchObject({ code: "invalid_job_id" });
});

it("eraseHistory never passes for done while rows are out of its reach", async () => {
  const world = await archiveWorld(sqliteDatabase());
  const id = await world.end("run");
  await world.archive();
  for (const options of [{ history: false }, { connection: lastingStore() }]) {
    const queue = closed(new Queue("billing", { ...world.options, ...options }));
    expect(await errorOf(queue.eraseHistory({ id }))).toMatchObject({ code: "history_unavailable" });
  }
});

it("off and obliterate leave no key of history in a queue that has none", async () => {
  const world = openWorld();
  const queue = world.queue("mail");
  await queue.setHistory("off");
  await queue.obliterate({ force: true });
  expect(await queue.getHistoryHealth()).toBeUndefined();
  expect(await errorOf(queue.setHistory("on"))).toMatchObject({ code: "invalid_option" });
});
