export { default as Database } from "better-sqlite3";
export { sql as drizzleSql } from "drizzle-orm";
export { drizzle as drizzleSqlite } from "drizzle-orm/better-sqlite3";
export { drizzle } from "drizzle-orm/node-postgres";
export { Kysely, PostgresDialect, SqliteDialect, sql as kyselySql } from "kysely";
export { default as pg } from "pg";
