/** A history in a SQLite file, beside the other programs that use that file. */

import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it } from "vitest";
import { errorOf } from "../../../support/errors.ts";
import { archiveWorld } from "../../../support/history/archive-world.ts";
import { sqliteDatabase } from "../../../support/history/databases.ts";
import { runShortProgram } from "../../../support/history/short-program.ts";
import { tempFolder } from "../../../support/temp-folder.ts";

const SLOW = { tags: "slow" };

function bytesBeside(path: string): string {
  return readdirSync(dirname(path))
    .map((name) => readFileSync(join(dirname(path), name), "latin1"))
    .join();
}

it("a missing folder is named, and may appear later", async () => {
  const database = sqliteDatabase(join(tempFolder(), "later é", "history.db"));
  const world = await archiveWorld(database);
  await world.end("run");
  expect((await errorOf(world.archive())).message).toMatch(/unable to open.*later é/);
  mkdirSync(dirname(database.path));
  await world.archive();
  expect(await world.count()).toBe(1);
});

it("a reader creates no file, and a file that is no database stays as it is", async () => {
  const database = sqliteDatabase();
  const world = await archiveWorld(database);
  expect([await world.queue.getJob("unknown"), existsSync(database.path)]).toEqual([undefined, false]);
  writeFileSync(database.path, "notes ".repeat(200));
  expect((await errorOf(world.archive())).message).toContain("not a database");
  expect(readFileSync(database.path, "utf8")).toBe("notes ".repeat(200));
});

it("another program's lock delays rows, and neither reads nor jobs", async () => {
  const database = sqliteDatabase();
  const world = await archiveWorld(database);
  const id = await world.end("run");
  await world.archive();
  await world.end("run");
  using other = new DatabaseSync(database.path, { timeout: 60_000 });
  other.exec("BEGIN IMMEDIATE");
  const archiving = world.archive();
  await world.end("run");
  expect([await world.queue.getState(id), await world.count()]).toEqual(["completed", 1]);
  other.exec("ROLLBACK");
  await archiving.catch(() => {});
  await world.archive();
  expect(await world.count()).toBe(3);
});

it("a backup that is copied over the file is noticed by the clients that stay open", async () => {
  const database = sqliteDatabase();
  const world = await archiveWorld(database);
  const kept = await world.end("run");
  await world.archive();
  copyFileSync(database.path, `${database.path}.old`);
  const lost = await world.end("run");
  await world.archive();
  expect(await world.queue.getState(lost)).toBe("completed");
  copyFileSync(`${database.path}.old`, database.path);
  await world.end("run");
  await world.archive();
  expect([await world.queue.getState(kept), await world.queue.getState(lost)]).toEqual(["completed", "absent"]);
  expect(await world.problems()).toMatchObject([{ code: "history_gap" }]);
  expect(await database.query("PRAGMA integrity_check")).toEqual([{ integrity_check: "ok" }]);
});

it("an erasure leaves no byte, also in the log and in unused parts of the file", SLOW, async () => {
  const database = sqliteDatabase();
  const world = await archiveWorld(database);
  await world.endMany(200, (n) => ({ tags: [n % 2 === 0 ? "GONE" : "kept", "x".repeat(200)] }));
  await world.archive();
  // An open connection keeps the write-ahead log from being deleted. The index leaves copies, as a page split can.
  using other = new DatabaseSync(database.path);
  other.exec("CREATE INDEX mine ON echomq_history (tags); DROP INDEX mine");
  expect(await world.queue.eraseHistory({ tag: "GONE" })).toBe(100);
  expect(bytesBeside(database.path).includes("GONE")).toBe(false);
  expect(await world.count()).toBe(100);
});

it("an erasure says that a reader keeps the bytes in the files, and a repeat removes them", SLOW, async () => {
  const database = sqliteDatabase();
  const world = await archiveWorld(database);
  const id = await world.end("run", "ada@example.com");
  await world.archive();
  using other = new DatabaseSync(database.path);
  other.exec("BEGIN; SELECT 1 FROM echomq_history");
  expect((await errorOf(world.queue.eraseHistory({ id }))).message).toMatch(/may still hold.*another program/);
  other.exec("ROLLBACK");
  expect(await world.queue.eraseHistory({ id })).toBe(0);
  expect(bytesBeside(database.path).includes("ada@")).toBe(false);
});

it("a short program on a folder leaves its row, and exits", SLOW, async () => {
  const database = sqliteDatabase();
  const env = { ECHOMQ_URL: `file:${tempFolder()}`, ECHOMQ_HISTORY: `'sqlite:${database.path}' ` };
  expect(await runShortProgram("billing", env)).toEqual({ stdout: "completed\n", stderr: "" });
  expect(await database.query("SELECT result FROM echomq_endings")).toEqual([{ result: '"paid"' }]);
  expect(readdirSync(dirname(database.path))).toEqual(["history.db"]);
});
