/** The commands that show history and statistics, and search for jobs. */

import { expect, it } from "vitest";
import { borrowed } from "../../../src/core/support/engine-lease.ts";
import { WorkerCore } from "../../../src/features/worker/worker.ts";
import { setupStore } from "./store.ts";

it("search lists, retries, promotes and removes matching jobs", async () => {
  const { run, runJson, queue, addDead } = setupStore();
  const id = await addDead();
  await queue.add("later\u001b", {}, { delay: "1h" });
  const search = async (...flags: string[]) => (await runJson(["search", "mail", ...flags])).json;
  expect(await search("--error", "ADDRESS", "--newer-than", "1h")).toMatchObject({ jobs: [{ id }], next: null });
  const { out } = await run(["search", "mail", "--limit", "1"]);
  expect(out).toMatch(/scheduled.*later.*\none matching job; to continue/);
  expect(out).not.toContain("\u001b");
  expect(await search("--retry", "--dry-run")).toMatchObject({ found: 1 });
  expect(await search("--retry", "--older-than", "1h")).toMatchObject({ retried: 0 });
  expect(await search("--retry", "--payload", "ada")).toMatchObject({ retried: 1 });
  expect(await search("--promote")).toMatchObject({ promoted: 1 });
  expect((await run(["search", "mail", "--remove", "--yes"])).code).toBe(2);
  expect((await run(["search", "mail", "pending", "--remove"])).code).toBe(2);
  expect(await search("pending", "--name", "welcome", "--remove", "--yes")).toMatchObject({ removed: 1 });
});

it("job, logs and stats show what a worker recorded", async () => {
  const { run, queue, engine } = setupStore();
  const job = await queue.add("welcome", {}, { removeOnComplete: false });
  const worker = new WorkerCore("mail", (active) => active.log("hello"), borrowed(engine));
  await job.result();
  await worker.close();
  expect((await run(["job", "mail", job.id])).out).toMatch(/run 1 +completed {2}\S+Z {2}\d+ms/);
  expect((await run(["logs", "mail", job.id, "--timestamps"])).out).toMatch(/^\S+Z {2}attempt 1 {2}hello\n$/);
  expect((await run(["stats", "mail", "--last", "7d"])).out).toMatch(/ 1 +0 +0 +0 +[\d/]+ +\d+ +[\d/]+ {2}welcome\n/);
});
