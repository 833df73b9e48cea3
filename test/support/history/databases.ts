/** An empty history database for one test, with the access that a user's own SQL has. */

import { rename } from "node:fs/promises";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { HistoryOption } from "../../../src/index.ts";
import { tempFolder } from "../temp-folder.ts";
import type { Fillable } from "./fill-rows.ts";

export interface TestDatabase extends Fillable {
  /** The option `history`. */
  readonly history: Exclude<HistoryOption, false>;
  query(text: string, values?: readonly unknown[]): Promise<Record<string, unknown>[]>;
  /** Takes a backup, and returns a function that restores it. */
  backUp(): Promise<() => Promise<void>>;
}

export function sqliteDatabase(path = join(tempFolder(), "history.db")): TestDatabase & { readonly path: string } {
  const query = async (text: string, values: readonly unknown[] = []) => {
    using database = new DatabaseSync(path, { timeout: 60_000 });
    const rows = database.prepare(text).all(...(values as string[]));
    return rows.map((row) => ({ ...row }));
  };
  const backUp = async () => {
    await query(`VACUUM INTO '${path}.backup'`);
    return () => rename(`${path}.backup`, path);
  };
  return { dialect: "sqlite", history: `sqlite:${path}`, path, query, backUp };
}
