/** An application's tables, for `drizzle-kit push`. */

import { integer, pgTable } from "drizzle-orm/pg-core";
import { integer as sqliteInteger, sqliteTable } from "drizzle-orm/sqlite-core";

export const users = pgTable("users", { id: integer().primaryKey() });
export const sqliteUsers = sqliteTable("users", { id: sqliteInteger().primaryKey() });
