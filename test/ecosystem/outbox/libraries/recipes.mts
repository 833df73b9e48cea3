/** The guide's recipes, type-checked against the real libraries. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- untyped until installed */

import type { PrismaClient } from "@prisma/client";
import type { Database } from "better-sqlite3";
import { sql as drizzleSql } from "drizzle-orm";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import type { Knex } from "knex";
import { type Kysely, sql } from "kysely";
import type { Pool } from "pg";
import type { Sql } from "postgres";
import type { DataSource } from "typeorm";
import { Outbox, OutboxRelay } from "../../../../dist/integrations/outbox/index.js";

declare const pool: Pool;
declare const sqlite: Database;
declare const kysely: Kysely<object>;
declare const drizzle: NodePgDatabase;
declare const prisma: PrismaClient;
declare const knex: Knex;
declare const typeorm: DataSource;
declare const postgres: Sql;

const mail = new Outbox<{ welcome: string }>("mail");
await mail.add(await pool.connect(), "welcome", "ada");
await kysely.transaction().execute((trx) => mail.add((...query) => sql(...query).execute(trx), "welcome", "ada"));
await drizzle.transaction((tx) => mail.add((...query) => tx.execute(drizzleSql(...query)), "welcome", "ada"));
await prisma.$transaction((tx) => mail.add(tx, "welcome", "ada"));
await knex.transaction((trx) => mail.add(trx, "welcome", "ada"));
await typeorm.transaction((manager) => mail.add(manager, "welcome", "ada"));
await postgres.begin((tx) => mail.add(tx, "welcome", "ada"));
sqlite.transaction(() => mail.add(sqlite, "welcome", "ada"))();
// @ts-expect-error The payload must be a string.
void mail.add(sqlite, "welcome", 1);
await new OutboxRelay({ database: pool }).close();
await new OutboxRelay({ database: sqlite }).close();
