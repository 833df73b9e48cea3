import { defineContract, postgres15, postgresDriver } from "@prisma/orm-postgres/contract-builder";
import postgres from "@prisma/orm-postgres/runtime";

export { sql as drizzle1Sql } from "drizzle-orm";
export { drizzle as drizzle1 } from "drizzle-orm/node-postgres";

/** A Prisma 8 client without models, on a `pg.Pool`. */
export function openPrisma8(pool) {
  const contract = defineContract({ requiredCapabilities: [...postgres15, ...postgresDriver] }, () => ({ models: {} }));
  return postgres({ contract, pg: pool });
}
