/** Arguments as users type them: each is read as meant, or rejected with its cause. */

import { expect, it } from "vitest";
import { readDatabaseUrl } from "../../../src/cli/relay/database-url.ts";
import { setupStore } from "./store.ts";

it.each([
  ["It is empty", ["search", "mail", "pending", "--remove", "--yes", "--payload", ""]],
  ["It is empty", ["search", "mail", "--retry", "--error", ""]],
  ["only once", ["search", "mail", "pending", "--remove", "--yes", "--name", "other", "--name", "n"]],
  ["--every needs a unit", ["repeat", "preview", "--every", "60"]],
  ["a number and a unit", ["search", "mail", "--newer-than", "yesterday"]],
  ["after the queue and module", ["work", "--sandbox", "mail", "./send.mjs"]],
  ["Set the port with --port", ["dashboard", "--host", "localhost:4100"]],
  ["looks like a file name", ["add", "mail", "n", "job.json"]],
])("reports %j for %j and changes nothing", async (cause, args) => {
  const store = setupStore();
  await store.queue.add("n", {});
  expect(await store.run(args)).toMatchObject({ code: 2, err: expect.stringContaining(cause) });
  expect(await store.queue.count()).toBe(1);
});

it("escapes characters that reverse the text direction", async () => {
  const store = setupStore();
  await store.queue.add("a\u202eb", {});
  expect((await store.run(["search", "mail"])).out).toContain("a\\u202eb");
});

it.each([
  ['"postgresql://db.test/app"\r', { connectionString: "postgres://db.test/app" }],
  ["DATABASE_URL=postgresql+psycopg://db.test/app # local", { connectionString: "postgres://db.test/app" }],
  ["file:./dev.db?connection_limit=1", { path: "./dev.db" }],
  ["file:///C:/data/app.db", { path: "C:/data/app.db" }],
  ["sqlite:///var/app.db", { path: "/var/app.db" }],
  ["C:\\data\\app.sqlite", { path: "C:\\data\\app.sqlite" }],
])("reads the database URL %j", (text, location) => {
  expect(readDatabaseUrl(text)).toEqual(location);
});

it("rejects another database without repeating its password", () => {
  expect(() => readDatabaseUrl("mysql://me:secret@db.test/app.db")).toThrow(/^set --database(?!.*secret)/);
});
