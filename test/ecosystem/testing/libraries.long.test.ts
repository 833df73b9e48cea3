/**
 * `checkFaults` with each real database library, on PostgreSQL and Valkey. The table is in `packages/libraries.mjs`.
 */

import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { useServer } from "../../support/server/use-server.ts";
import { installTestingPackages, outputOf, PACKAGES } from "./run-node.ts";

const valkey = useServer({ tcp: true });
let postgres: Awaited<ReturnType<typeof startTestPostgres>>;

beforeAll(async () => {
  installTestingPackages();
  postgres = await startTestPostgres();
}, 600_000);
afterAll(() => postgres?.stop());

it.for(["Prisma", "Drizzle", "Knex", "Kysely", "postgres.js", "pg", "ioredis"])(
  "%s has its usual effects, and its bugs are told from their corrections",
  { timeout: 600_000 },
  async (LIBRARY) => {
    const args = ["--test-reporter=tap", join(PACKAGES, "libraries.node.test.mjs")];
    const env = { LIBRARY, POSTGRES_URL: postgres.url, VALKEY_PORT: `${valkey().port}` };
    expect(await outputOf(args, env)).toContain("# pass 7");
  },
);
