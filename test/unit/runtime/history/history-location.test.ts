import { resolve } from "node:path";
import { expect, it } from "vitest";
import { readLocation } from "../../../../src/runtime/history/history-location.ts";
import { errorOf } from "../../../support/errors.ts";

const URL = "postgres://app:hunter2@db.internal:5432/app?sslmode=require";

it.each([
  ["sqlite:history.db", "history.db"],
  ["sqlite:/var/lib/my app/history.db", "/var/lib/my app/history.db"],
  ['  "sqlite:./history.db"\r', "history.db"],
  ["sqlite: 'my history.db'", "my history.db"],
  ["export ECHOMQ_HISTORY='sqlite:history.db' # local only", "history.db"],
  ["SQLite:C:\\data\\history.db", "C:\\data\\history.db"],
  ["sqlite:C:/data/history.db", "C:/data/history.db"],
  ["sqlite:\\\\?\\D:\\history.db", "\\\\?\\D:\\history.db"],
])("%j is a SQLite file", (text, path) => {
  expect(readLocation(text, "it")).toEqual({ dialect: "sqlite", target: resolve(path) });
});

it.each([
  URL,
  "postgresql://app@db/app",
  "postgres://app:$Ecret@[::1]:5433/app",
  "postgres://app:p@ss@db/app",
  "postgres:///app?host=/run/postgresql",
  "postgres://app@%2Frun%2Fpostgresql:5432/app",
  "postgres://db/app?user=app@corp",
])("%s is PostgreSQL, also with quotes and a carriage return", (target) => {
  for (const text of [target, ` '${target}'\r\n`])
    expect(readLocation(text, "it")).toEqual({ dialect: "postgres", target });
});

it.each([
  ['""', "it is empty"],
  ["undefined", "it is empty"],
  ["sqlite:", "it is empty"],
  ["postgres://", "it is empty"],
  ["$DATABASE_URL", "not expanded"],
  ["postgres://app:hunter2@$DB_HOST/app", "not expanded"],
  ["sqlite::memory:", "rows in memory would be lost"],
  ["sqlite://history.db", "what sqlite:// means"],
  ["sqlite:///history.db", "what sqlite:// means"],
  ["sqlite:~/history.db", "expands ~"],
  ["sqlite:history.db?mode=rwc", "without file: or parameters"],
  ["file:./history.db", "write sqlite: in its place"],
  ["history.db", "put sqlite: in front"],
  ["./history", "put sqlite: in front"],
  ["C:\\data\\history.db", "put sqlite: in front"],
  ["postgresql+psycopg://app:hunter2@db/app", "Start the URL with postgres://"],
  [`jdbc:${URL}`, "Start the URL with postgres://"],
  ["postgres://app:12/hunter2@db/app", "encodeURIComponent"],
  ["postgres://app:hunter2#1@db/app", "encodeURIComponent"],
  ["postgres://app:hunter2@db:undefined/app", "its port is not a number"],
  ["mysql://app:hunter2@db/app", "neither SQLite nor PostgreSQL"],
  ["host=db password=hunter2", "neither SQLite nor PostgreSQL"],
  [`A=${URL}\nB=2`, "several variables"],
  [{ age: "400d" }, "the age belongs in defineQueue"],
  [true, "only says where"],
  [{ query() {}, connect() {} }, "a pg.Pool and not a client"],
])("%j is refused with its cause, and without its password", async (given, cause) => {
  const error = await errorOf(() => readLocation(given, "ECHOMQ_HISTORY"));
  expect(error).toMatchObject({ code: "invalid_option", message: expect.stringContaining(cause) });
  expect(error.message + JSON.stringify(error)).not.toContain("hunter2");
});
