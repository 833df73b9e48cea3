/** No command says that nothing is pending while jobs wait in lanes. */

import { expect, it } from "vitest";
import { setupStore } from "../store.ts";

async function withBacklog() {
  const store = setupStore();
  await store.queue.addBulk([1, 2, 3].map((data) => ({ name: "export", data, opts: { lane: "acme" } })));
  return store;
}

it("jobs lists and counts the jobs in lanes", async () => {
  const { run, runJson } = await withBacklog();
  expect((await run(["jobs", "mail", "pending", "--limit", "2"])).out).toContain("2 of 3 pending jobs");
  const jobs = [{ lane: "acme" }, { lane: "acme" }, { lane: "acme" }];
  expect((await runJson(["jobs", "mail", "pending"])).json).toMatchObject({ total: 3, jobs, next: null });
  expect((await runJson(["counts", "mail"])).json).toMatchObject({ counts: { pending: 3 } });
});

it.each([[["drain", "mail", "--yes"]], [["clean", "mail", "pending", "--yes"]]])(
  "%j must be told what to do with lanes, and reports the jobs that stay",
  async (args) => {
    const { run, runJson } = await withBacklog();
    expect(await runJson(args)).toMatchObject({ code: 1, json: { error: { code: "lane_conflict" } } });
    expect((await run([...args, "--no-lanes"])).out).toBe("nothing to remove; 3 in lanes stay\n");
    expect((await runJson([...args, "--no-lanes"])).json).toMatchObject({ outcome: "nothing", keptInLanes: 3 });
    expect((await runJson([...args, "--lanes"])).json).toMatchObject({ outcome: "removed", removed: 3 });
  },
);
