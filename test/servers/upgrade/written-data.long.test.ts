import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type * as Program from "../../../src/cli/program.ts";
import { loadLibraries } from "../../ecosystem/outbox/libraries.ts";
import { expectOutboxRelayed, recordOutbox } from "./outbox-tables.ts";
import { publicNames } from "./public-names.ts";
import { currentBuild, fixturesOf, RELEASES, releasedBuild } from "./release.ts";
import { expectExpiringKeys, expectOpensWhole, openStore, recordStores, STORES } from "./stores.ts";

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access -- libraries load untyped */

it.each(RELEASES)("opens data that %s has just written, including keys that expire", async (release) => {
  const old = await releasedBuild(release);
  const target = join(old.folder, "recorded");
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target);
  await recordStores(old, target, release);
  const { createProgram } = old.load("./dist/cli/program.js") as typeof Program;
  const names = `${publicNames(old, createProgram).join("\n")}\n`;
  writeFileSync(join(target, "names.txt"), names);
  const current = currentBuild();
  if (release !== "0.1.0") {
    const { Database } = await loadLibraries();
    await recordOutbox(old, target, new Database(":memory:"));
    for (const store of STORES) await expectExpiringKeys(current, await openStore(current, target, store), release);
  }
  for (const store of STORES) await expectOpensWhole(current, target, store, release);
  expect(readFileSync(join(fixturesOf(release), "names.txt"), "utf8")).toBe(names);
});

it.each(RELEASES.slice(1))("relays the rows of the SQLite outbox tables of %s", async (release) => {
  const { Database } = await loadLibraries();
  const database = new Database(":memory:");
  database.exec(readFileSync(join(fixturesOf(release), "outbox-sqlite.sql"), "utf8"));
  await expectOutboxRelayed(currentBuild(), database);
  database.close();
});
