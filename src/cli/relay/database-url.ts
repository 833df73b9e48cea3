/** Reads the database URL of `echomq relay`, as `.env` files and ORMs write it. */

import { envValue, unquoted } from "../../runtime/connection/env-value.ts";
import { CliError } from "../cli-error.ts";

/** A PostgreSQL connection string or the path of a SQLite file. */
export type DatabaseLocation = { readonly connectionString: string } | { readonly path: string };

/** Throws CliError `usage`, whose message never includes the text: it may hold a password. */
export function readDatabaseUrl(given: string): DatabaseLocation {
  const text = unquoted(envValue(given).replace(/\s+#[^@]*$/, ""));
  // SQLAlchemy names its driver in the scheme.
  const postgres = /^postgres(?:ql)?(?:\+\w+)?:\/\/(.*)$/i.exec(text)?.[1];
  if (postgres !== undefined) return { connectionString: `postgres://${postgres}` };
  // Prisma appends its own options to the path.
  const path = /^(?:sqlite3?|file):(?:\/\/)?([^?]+)/i.exec(text)?.[1];
  // In a URL, a slash comes before the drive letter.
  if (path !== undefined) return { path: path.replace(/^\/(?=[a-z]:[\\/])/i, "") };
  if (/^(?!\w{2,}:).+\.(?:db|sqlite3?)$/i.test(text)) return { path: text };
  throw new CliError("usage", "set --database or DATABASE_URL to postgres://... or sqlite:<path>");
}

/** The value of Prisma's `?schema=` parameter. */
export function schemaParameter(connectionString: string): string | undefined {
  return new URLSearchParams(/\?([^#]*)/.exec(connectionString)?.[1]).get("schema") ?? undefined;
}
