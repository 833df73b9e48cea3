export { PrismaPg } from "@prisma/adapter-pg";
export { PrismaClient } from "@prisma/client";
export { default as knex } from "knex";
export { default as postgresJs } from "postgres";
export { DataSource } from "typeorm";
export { onPostgres, onSqlite, prismaCommands } from "./prisma-migrate.mjs";
