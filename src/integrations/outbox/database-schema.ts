/** The PostgreSQL schema of the outbox tables. It is written into statements, which also works behind a pooler. */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";

/** The option that the migration, the producers and the relays share. */
export interface DatabaseSchemaOption {
  /**
   * The PostgreSQL schema of the outbox tables. A schema of their own keeps them away from tools that drop unknown
   * tables, such as Prisma. For `drizzle-kit push`, also declare it with `pgSchema(name).existing()`. Default: the
   * connection's `search_path`.
   */
  readonly databaseSchema?: string | undefined;
}

/** Leaves out every character that SQL or a driver's placeholders could interpret. */
export function isSchemaName(name: unknown): name is string {
  return typeof name === "string" && /^[\p{L}\p{N}_-]{1,63}$/u.test(name);
}

/** Returns what goes before a table name: the quoted schema and a dot, or nothing. */
export function schemaPrefix(name: unknown): string {
  if (name === undefined) return "";
  if (isSchemaName(name)) return `"${name}".`;
  throw new EchoMQError(
    "invalid_option",
    `databaseSchema must be 1 to 63 letters, digits, hyphens or underscores, not ${quote(name)}`,
    { details: { option: "databaseSchema" } },
  );
}

export function assertNoSchema(prefix: string): void {
  if (prefix === "") return;
  throw new EchoMQError("invalid_option", "SQLite has no schemas: remove databaseSchema", {
    details: { option: "databaseSchema" },
  });
}
