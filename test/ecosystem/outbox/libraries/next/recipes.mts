/** The guide's recipes, type-checked against Prisma 8 and Drizzle 1.0. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- untyped until installed */

import { defineContract, postgres15, postgresDriver } from "@prisma/orm-postgres/contract-builder";
import postgres from "@prisma/orm-postgres/runtime";
import { sql } from "drizzle-orm";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import { Outbox } from "../../../../../dist/integrations/outbox/index.js";

declare const drizzle: NodePgDatabase;
const contract = defineContract({ requiredCapabilities: [...postgres15, ...postgresDriver] }, () => ({ models: {} }));
const prisma = postgres({ contract, url: "" });

const mail = new Outbox<{ welcome: string }>("mail");
await prisma.transaction((tx) => mail.add(tx, "welcome", "ada"));
await drizzle.transaction((tx) => mail.add((...query) => tx.execute(sql(...query)), "welcome", "ada"));
