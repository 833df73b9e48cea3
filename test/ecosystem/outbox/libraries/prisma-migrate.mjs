/**
 * The engine behind `prisma db push` and `prisma migrate`, in its WebAssembly build. The CLI would download the native
 * build of the same revision.
 */

import { readFileSync } from "node:fs";
import { PrismaBetterSqlite3 } from "@prisma/adapter-better-sqlite3";
import { PrismaPg } from "@prisma/adapter-pg";
import { bindMigrationAwareSqlAdapterFactory, ColumnTypeEnum } from "@prisma/driver-adapter-utils";
import * as bindings from "@prisma/schema-engine-wasm/schema_engine_bg";

const CHAR_OID = 18;
const TEXT_OID = 25;

const read = (path) => readFileSync(new URL(path, import.meta.url));
const binary = read("node_modules/@prisma/schema-engine-wasm/schema_engine_bg.wasm");
const { instance } = await WebAssembly.instantiate(binary, { "./schema_engine_bg.js": bindings });
/* oxlint-disable no-underscore-dangle -- names that wasm-bindgen generates */
bindings.__wbg_set_wasm(instance.exports);
instance.exports.__wbindgen_start();

/** The engine reads `"char"` columns of the system catalogs, for which the adapter has no type. */
function withCharType(adapter) {
  const { queryRaw } = adapter;
  adapter.queryRaw = async (query) => {
    const result = await adapter.performIO(query);
    const isChar = result.fields.map((field) => field.dataTypeID === CHAR_OID);
    const fields = result.fields.map((field, at) => (isChar[at] ? { ...field, dataTypeID: TEXT_OID } : field));
    const typed = await queryRaw.call({ performIO: () => ({ ...result, fields }) }, query);
    return {
      ...typed,
      columnTypes: typed.columnTypes.map((type, at) => (isChar[at] ? ColumnTypeEnum.Character : type)),
    };
  };
  return adapter;
}

/** `database` and `shadow` are pools of two databases. */
export function onPostgres(database, shadow) {
  const connect = async (pool) => withCharType(await new PrismaPg(pool, { schema: "public" }).connect());
  return Object.assign(new PrismaPg(database), {
    connect: () => connect(database),
    connectToShadowDb: () => connect(shadow),
  });
}

/** The engine sends several statements at once and strings in double quotes, which better-sqlite3 rejects. */
function withLenientSql(adapter) {
  const [queryRaw, executeRaw] = [adapter.queryRaw.bind(adapter), adapter.executeRaw.bind(adapter)];
  return Object.assign(adapter, {
    queryRaw: (query) => queryRaw({ ...query, sql: query.sql.replaceAll(/(?<=name ?= ?)"(\w+)"/g, "'$1'") }),
    executeRaw: (query) => (query.args.length > 0 ? executeRaw(query) : adapter.executeScript(query.sql).then(() => 0)),
  });
}

/** The engine locks the file until `close` ends its connections. */
export function onSqlite(path) {
  const opened = [];
  const connect = async (url) => {
    opened.push(withLenientSql(await new PrismaBetterSqlite3({ url }).connect()));
    return opened.at(-1);
  };
  return Object.assign(new PrismaBetterSqlite3({ url: path }), {
    connect: () => connect(path),
    connectToShadowDb: () => connect(":memory:"),
    close: () => Promise.all(opened.map((connection) => connection.dispose())),
  });
}

/** Returns Prisma's commands for `schema.prisma` and one migration. `externalTables` is `tables.external`. */
export async function prismaCommands(adapter, { migration = "", externalTables = [] } = {}) {
  const provider = adapter.provider === "sqlite" ? "sqlite" : "postgresql";
  const content = String(read("schema.prisma")).replace("postgresql", provider);
  const schema = { files: [{ path: "schema.prisma", content }] };
  const filters = { externalTables, externalEnums: [] };
  const migrationFile = { path: "migration.sql", content: { tag: "ok", value: migration } };
  const migrationsList = {
    baseDir: "migrations",
    lockfile: { path: "migration_lock.toml", content: `provider = "${provider}"` },
    shadowDbInitScript: "",
    migrationDirectories: [{ path: "1_outbox", migrationFile }],
  };
  const options = { datamodels: [["schema.prisma", content]] };
  const engine = await bindings.SchemaEngine.new(options, () => {}, bindMigrationAwareSqlAdapterFactory(adapter));
  return {
    push: () => engine.schemaPush({ force: true, schema, filters }),
    deploy: () => engine.applyMigrations({ migrationsList, filters }),
    reset: () => engine.reset({ filter: filters }),
    /** What `migrate dev` does next, and the SQL of the migration that it would create. */
    async dev() {
      const { action } = await engine.devDiagnostic({ migrationsList, filters });
      const from = { tag: "migrations", ...migrationsList };
      const to = { tag: "schemaDatamodel", ...schema };
      const { stdout } = await engine.diff({ from, to, script: true, exitCode: null, filters });
      return { action: action.tag, sql: stdout };
    },
  };
}
