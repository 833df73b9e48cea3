/** No command says that nothing is pending while jobs wait in lanes. */

import { expect, it } from "vitest";
import { setupStore } from "../store.ts";

async function withBacklog() {
  const store = setupStore();
  await store.queue.addBulk([1, 2, 3].map((data) => ({ name: "export", data, opts: { lane: "acme" } })));
  return store;
}

it("jobs says how to list the jobs in lanes", async () => {
  const { run, runJson } = await withBacklog();
  expect((await run(["jobs", "mail", "pending"])).out.split("\n")).toEqual([
    "none of 0 pending jobs without a lane",
    "3 pending jobs in lanes; list them with: echomq search mail pending",
    "",
  ]);
  expect((await runJson(["jobs", "mail", "pending"])).json).toMatchObject({ total: 0, inLanes: 3 });
  expect((await run(["search", "mail", "pending"])).out).toContain("3 matching jobs");
});

it.each([[["drain", "mail", "--yes"]], [["clean", "mail", "pending", "--yes"]]])(
  "%j reports the jobs that stay",
  async (args) => {
    const { run, runJson } = await withBacklog();
    expect((await run(args)).out).toBe("nothing to remove; 3 in lanes stay\n");
    expect((await runJson(args)).json).toMatchObject({ outcome: "nothing", keptInLanes: 3 });
  },
);
