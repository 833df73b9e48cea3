/** The endings that a test expects, kept outside EchoMQ, and their comparison with the rows in plain SQL. */

import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";
import type { Database, Row } from "./databases.ts";

/** What a row must say. */
export interface Entry {
  readonly queue: string;
  /** Only a handler knows the ID of a child that it adds, so a child has its parent's instead. */
  readonly id?: string;
  readonly parentId?: string;
  readonly ending: string;
  readonly name: string;
  readonly jobId?: string | undefined;
  readonly lane?: string | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly data: { readonly label: string };
  readonly result?: unknown;
  /** The error of a job that has failed by itself. */
  readonly error?: string;
  /** The state and result of each step. */
  readonly steps?: Readonly<Record<string, readonly [state: string, result?: unknown]>>;
}

/** With the casts, both databases return JSON as text. */
const ENDINGS = `SELECT queue, id, sequence, ending, name, job_id, lane, parent_id, error, CAST(tags AS text) AS tags,
  CAST(data AS text) AS data, CAST(result AS text) AS result FROM echomq_endings ORDER BY sequence`;
const STEPS = "SELECT id, sequence, name, kind, state, CAST(result AS text) AS result FROM echomq_steps";

const DIFFERENCES_SHOWN = 5;

export class Ledger {
  readonly #database: Database;
  readonly #entries: Entry[] = [];
  /** Whole rows that the test has seen on its way. */
  readonly #seen: Row[] = [];

  constructor(database: Database) {
    this.#database = database;
  }

  get size(): number {
    return this.#entries.length;
  }

  /** Add a job's endings in their order. */
  add(...entries: Entry[]): void {
    this.#entries.push(...entries);
  }

  async countRows(): Promise<number> {
    return Number((await this.#database.query("SELECT count(*) AS n FROM echomq_history"))[0]?.["n"]);
  }

  /** Remembers the newest rows, which must be the same at the end. */
  async sample(): Promise<void> {
    this.#seen.push(...(await this.#database.query("SELECT * FROM echomq_history ORDER BY sequence DESC LIMIT 300")));
  }

  /** Each entry has exactly one row, in the order of its job's endings, and there is no other row. */
  async expectEqualsRows(): Promise<void> {
    const byLabel = (entries: readonly Entry[]) => Map.groupBy(entries, ({ data }) => data?.label);
    const [expected, rows] = [byLabel(this.#entries.map(plain)), byLabel(await this.#readRows())];
    const different = [...new Set([...expected.keys(), ...rows.keys()])].filter(
      (label) => !isDeepStrictEqual(expected.get(label), rows.get(label)),
    );
    const shown = (all: typeof rows) => different.slice(0, DIFFERENCES_SHOWN).map((label) => all.get(label));
    expect(shown(rows), `the rows of ${different.length} jobs`).toEqual(shown(expected));
    expect(await this.countRows()).toBe(this.size);
    const ids = [...new Set(this.#seen.map(({ id }) => `'${String(id)}'`)), "''"];
    const now = await this.#database.query(`SELECT * FROM echomq_history WHERE id IN (${ids.join()})`);
    const texts = new Set(now.map((row) => JSON.stringify(row)));
    expect(this.#seen.filter((row) => !texts.has(JSON.stringify(row))).slice(0, DIFFERENCES_SHOWN)).toEqual([]);
  }

  async #readRows(): Promise<Entry[]> {
    const keyOf = ({ id, sequence }: Row) => `${String(id)} ${String(sequence)}`;
    const steps = Map.groupBy(await this.#database.query(STEPS), keyOf);
    const json = (text: unknown): unknown => (typeof text === "string" ? JSON.parse(text) : undefined);
    const stepOf = ({ name, kind, state, result }: Row) => [
      kind === "undo" ? `undo ${String(name)}` : name,
      result === null ? [state] : [state, json(result)],
    ];
    return (await this.#database.query(ENDINGS)).map((row) => {
      const own = steps.get(keyOf(row));
      return plain({
        queue: row["queue"],
        ...(row["parent_id"] === null ? { id: row["id"] } : { parentId: row["parent_id"] }),
        ending: row["ending"],
        name: row["name"],
        jobId: row["job_id"] ?? undefined,
        lane: row["lane"] ?? undefined,
        tags: json(row["tags"]),
        data: json(row["data"]),
        result: json(row["result"]),
        error: row["ending"] === "dead" ? /\S+ has failed/.exec(String(row["error"]))?.[0] : undefined,
        steps: own && Object.fromEntries(own.map(stepOf)),
      });
    });
  }
}

/** Leaves out what is `undefined`. */
function plain(entry: object): Entry {
  return JSON.parse(JSON.stringify(entry)) as Entry;
}
