/** The server and the history database of one program, and what can be found in them. */

import { existsSync, readFileSync } from "node:fs";
import type * as Api from "../../../src/index.ts";
import { sqliteDatabase } from "../../support/history/databases.ts";
import { Database } from "../guarantees/endings/database.ts";
import type { Stage } from "../runner/stage.ts";
import type { defineApplication } from "./application.ts";
import { ERASED, OTHERS, type Program } from "./generator.ts";
import { dumpQueues } from "./store-dump.ts";

type Definitions = ReturnType<typeof defineApplication>;

export class Storage {
  /** Pass these to every client. */
  readonly options: { readonly connection: Api.Engine; readonly history?: string };
  readonly #stage: Stage;
  readonly #definitions: Api.QueueDefinition[];
  readonly #recorded: Api.QueueDefinition[];
  /** In memory under virtual time, and otherwise a file. */
  readonly #database: Database | ReturnType<typeof sqliteDatabase>;

  constructor(stage: Stage, { keeping }: Program, definitions: Definitions) {
    const { api, engine, target } = stage;
    const names = Object.keys(definitions) as (keyof Definitions)[];
    const database = target.isVirtual ? new Database(api, engine) : sqliteDatabase();
    this.#stage = stage;
    this.#definitions = Object.values(definitions);
    this.#recorded = names.flatMap((name) => (["history", "both"].includes(keeping[name]) ? definitions[name] : []));
    this.#database = database;
    this.options =
      database instanceof Database
        ? { connection: database.engine }
        : { connection: engine, history: database.history as string };
  }

  async turnHistoryOn(): Promise<void> {
    await (this.#database instanceof Database ? this.#database.open(this.#recorded) : this.archive());
  }

  async archive(): Promise<void> {
    for (const definition of this.#recorded) {
      await using archiver = new this.#stage.api.Archiver(definition, this.options);
      await archiver.flush();
    }
  }

  /** Returns a line for each key and row, and one if the database's files have the erased tenant's name. */
  async dump(): Promise<string[]> {
    const keys = await dumpQueues(
      this.#stage.engine,
      this.#definitions.map(({ name }) => name),
    );
    if (this.#recorded.length === 0) return keys;
    const database = this.#database;
    if (database instanceof Database) return [...keys, ...database.text().split(/(?={"queue":)/)];
    const rows = await database.query("SELECT * FROM echomq_history");
    const files = ["", "-wal"].map((suffix) => database.path + suffix).filter(existsSync);
    const hasBytes = files.some((path) => readFileSync(path).includes(ERASED));
    return [...keys, ...rows.map((row) => JSON.stringify(row)), ...(hasBytes ? [`the file has ${ERASED}`] : [])];
  }

  /** Says where each secret of the other tenants is stored, and what their jobs, schedulers and lanes are. */
  async othersIn(dump: readonly string[], orders: Api.Queue): Promise<string[]> {
    const seen: string[] = [];
    for (const line of dump) {
      const key = /^emq:\{\S*?([a-z]+)\}:(\S*)/.exec(line);
      const place = key === null ? "history" : `${key[1]} ${key[2]!.replaceAll(/JOB\w{11}/g, "ID")}`;
      for (const [secret] of line.matchAll(/[a-z]+[ -](?:alpha|bravo)#\d+#/g)) seen.push(`${place}: ${secret}`);
    }
    for (const lane of OTHERS) {
      const tenant = this.#stage.api.acrossQueues({ lane }, { ...this.options, queues: this.#definitions });
      for await (const { name, state, isCancelled } of tenant.jobs())
        seen.push(`${lane} has a job ${name} that is ${state}${isCancelled ? " and cancelled" : ""}`);
      const { limit, weight, isPaused } = await orders.lane(lane).counts();
      const scheduler = await orders.getJobScheduler(`daily-${lane}`);
      seen.push(`${lane} has ${JSON.stringify({ limit, weight, isPaused, scheduler: scheduler?.id })}`);
    }
    return seen;
  }
}
