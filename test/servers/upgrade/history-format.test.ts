/** A SQLite file of each history format opens. */

import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "vitest";
import { sqliteDatabase } from "../../support/history/databases.ts";
import { expectFormat1, FORMAT_1 } from "../../support/history/format-1.ts";

it("the rows of format 1 are read, searched, retried, added to and erased", { tags: "slow" }, async () => {
  const database = sqliteDatabase();
  copyFileSync(join(FORMAT_1, "sqlite.db"), database.path);
  await expectFormat1(database);
});
