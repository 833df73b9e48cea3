/** A history database that works under virtual time, and the checker's own SQL on it. */

import sqlite from "node:sqlite";
import type * as Api from "../../../../src/index.ts";

/** A row of the table `echomq_history`. */
export interface Row {
  readonly queue: string;
  readonly id: string;
  readonly sequence: number;
  readonly ending: string;
  readonly data: string | null;
  readonly result: string | null;
  readonly record: string | null;
}

/** Returns a view of `engine` in which these members are replaced. */
export function engineWith(engine: Api.Engine, members: Partial<Api.Engine>): Api.Engine {
  return new Proxy(engine, {
    get(_, name) {
      const value: unknown = Reflect.get(name in members ? members : engine, name);
      return typeof value === "function" ? (value as () => unknown).bind(engine) : value;
    },
  });
}

export class Database {
  /** Clients of this engine get the database, as those of a test world do. */
  readonly engine: Api.Engine;
  readonly #api: typeof Api;
  #sqlite: sqlite.DatabaseSync | undefined;

  constructor(api: typeof Api, engine: Api.Engine) {
    this.#api = api;
    this.engine = engineWith(engine, { isInMemory: false, testStore: {} });
  }

  /** Turns history on. No other program may do so meanwhile, because this takes the next database that is opened. */
  async open(definitions: readonly Api.QueueDefinition[]): Promise<void> {
    const { DatabaseSync } = sqlite;
    const keep = (opened: sqlite.DatabaseSync) => (this.#sqlite = opened);
    sqlite.DatabaseSync = new Proxy(DatabaseSync, { construct: (type, args) => keep(new type(...(args as [string]))) });
    try {
      for (const definition of definitions) await this.flush(definition);
    } finally {
      sqlite.DatabaseSync = DatabaseSync;
    }
  }

  async flush(definition: Api.QueueDefinition): Promise<void> {
    const archiver = new this.#api.Archiver(definition, { connection: this.engine });
    await archiver.flush().finally(() => archiver.close());
  }

  sql<Found>(text: string, ...values: string[]): Found[] {
    return this.#sqlite!.prepare(text).all(...values) as Found[];
  }

  /** The rows that are not erased, oldest first. */
  rows(): Row[] {
    const columns = "queue, id, sequence, ending, data, result, record";
    return this.sql(`SELECT ${columns} FROM echomq_history WHERE ending <> 'erased' ORDER BY sequence`);
  }

  /** Everything in every table. */
  text(): string {
    const tables = this.sql<{ name: string }>("SELECT name FROM sqlite_master WHERE type = 'table'");
    return JSON.stringify(tables.map(({ name }) => this.sql(`SELECT * FROM ${name}`)));
  }
}
