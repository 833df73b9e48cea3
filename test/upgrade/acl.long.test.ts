import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { currentBuild, RELEASES, releasedBuild } from "./release.ts";
import { closing, PATIENCE, startValkey } from "./resources.ts";

it.each(RELEASES)("current clients work with the ACL users that %s documented", async (release) => {
  const { folder } = await releasedBuild(release);
  const server = await startValkey({ tcp: true });
  // Since 0.3.0, the page only adds to the users' files.
  const files = existsSync(join(folder, "acl")) ? readdirSync(join(folder, "acl")).map((name) => `acl/${name}`) : [];
  const rules = [...files, "docs/operate/access.md"].map((path) => readFileSync(join(folder, path), "utf8")).join("\n");
  for (const line of rules.match(/^ACL SETUSER .*/gm) ?? []) {
    await server.command(...[...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word));
  }
  const as = (user: string) => ({ connection: server.url.replace("//", `//${user}:PASSWORD@`) });
  const { Queue, Worker } = currentBuild().api;
  const operator = closing(new Queue("mail", as("operator")));
  await operator.lane("ordered").ordered(true);
  const producer = closing(new Queue("mail", as("producer")));
  const kinds = [{}, { delay: 5 }, { priority: 3 }, { lane: "ordered" }, { lane: "ordered" }];
  for (const options of kinds) await producer.add("ok", 1, options);
  await producer.add("fail", 1, { attempts: 2, backoff: { type: "fixed", delay: 5 } });
  const errors: unknown[] = [];
  const worker = closing(
    new Worker("mail", { ok: () => 1, fail: () => Promise.reject(new Error("no")) }, as("worker")),
  );
  worker.on("error", (error) => errors.push(error));
  const reader = closing(new Queue("mail", as("reader")));
  const counts = () => reader.getJobCounts("pending", "active", "schedule", "dead");
  await expect.poll(counts, PATIENCE).toEqual({ pending: 0, active: 0, schedule: 0, dead: 1 });
  await worker.close();
  expect([await operator.retryDead(), errors]).toEqual([1, []]);
});
