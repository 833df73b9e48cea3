/** Reads where a history is. A spelling with two meanings is refused, because a guess would start a second history. */

import { EchoMQError } from "../../protocol/errors.ts";
import { envValue, hasFurtherVariable, unquoted } from "../connection/env-value.ts";
import type { PostgresPool } from "./postgres-driver.ts";

/** A SQLite file's absolute path, or a PostgreSQL URL or pool. */
export type HistoryLocation =
  | { readonly dialect: "sqlite"; readonly target: string }
  | { readonly dialect: "postgres"; readonly target: string | PostgresPool };

const FORMS = "Write sqlite:./history.db or postgres://user:password@host/database";

/** Texts that are no location, and why. The first that matches counts. */
const REFUSED: readonly (readonly [RegExp, string])[] = [
  [/^(?:sqlite:|postgres(?:ql)?:\/\/)?(?:undefined|null)?$/i, `it is empty. ${FORMS}`],
  [/(?:^|^sqlite:|\/\/|@)\$[{A-Z][^@]*$|\$\{\w+\}/, "it contains a $VARIABLE that was not expanded"],
  [/^sqlite:(?:\/\/\/?)?:memory:/i, "rows in memory would be lost. Name a file, as in sqlite:./history.db"],
  [/^sqlite:\/\//i, "tools disagree on what sqlite:// means. Write sqlite:./relative.db or sqlite:/absolute.db"],
  [/^sqlite:~/i, "only a shell expands ~. Write the whole path"],
  [/^sqlite:(?:file:|.*\?\w+=)/i, "sqlite: takes a path, without file: or parameters"],
  [/^file:/i, "file: names a folder for a queue. For a SQLite file, write sqlite: in its place"],
  [/^(?:[.~/\\]|[a-z]:[/\\])|^[^:=]+\.(?:db|sqlite3?)$/i, "put sqlite: in front of a file's path"],
  [/^(?:jdbc:postgres|postgres(?:ql)?\+)/i, "that scheme is another library's. Start the URL with postgres://"],
  [/^postgres(?:ql)?:\/\/[^/?#]*[/?#][^=]*@/i, "the password contains /, ? or #. Encode it with encodeURIComponent"],
  [/^postgres(?:ql)?:\/\/[^/]*:[^\d/@\]][^/@\]]*(?:\/[^@]*)?$/i, "its port is not a number"],
];

/** @throws EchoMQError `invalid_option`, whose message never includes the text: it may hold a password. */
export function readLocation(given: unknown, name: string): HistoryLocation {
  const invalid = (reason: string) => new EchoMQError("invalid_option", `Invalid ${name}: ${reason}.`);
  if (typeof given !== "string") {
    const { connect, totalCount, query } = Object(given) as Record<string, unknown>;
    if (typeof connect === "function" && typeof totalCount === "number")
      return { dialect: "postgres", target: given as PostgresPool };
    if (typeof query === "function")
      throw invalid("pass a pg.Pool and not a client, whose rollback could undo a job's only record");
    throw invalid(`it only says where history is, and the age belongs in defineQueue. ${FORMS}, or pass a pg.Pool`);
  }
  // Docker's --env-file keeps a comment after the value.
  const text = unquoted(envValue(given).replace(/\s+#\s[^@]*$/, ""));
  if (hasFurtherVariable(text)) throw invalid("it holds several variables. Pass the value of one");
  for (const [form, reason] of REFUSED) if (form.test(text)) throw invalid(reason);
  if (/^postgres(?:ql)?:\/\//i.test(text)) return { dialect: "postgres", target: text };
  // The working directory may change later.
  const path = process.getBuiltinModule("node:path");
  if (/^sqlite:/i.test(text)) return { dialect: "sqlite", target: path.resolve(unquoted(text.slice(7).trim())) };
  throw invalid(`it names neither SQLite nor PostgreSQL. ${FORMS}`);
}
