/** Parses the command line and selects the rows and columns that it asks for. */

import { parseArgs } from "node:util";
import { COLUMNS, type Column } from "../columns.ts";

type Flags = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>["values"];

interface Row {
  readonly name: string;
  readonly isDefault?: boolean;
  readonly columns: readonly string[];
  /** The columns that run only on request. */
  readonly extraColumns?: readonly string[];
  readonly full: object;
  /** The counts that `--quick` replaces. */
  readonly quick?: object;
}

type SelectedRow = Omit<Row, "columns"> & { readonly columns: Column[]; readonly counts: object };

const ROUNDS_DEFAULT = 3;
const ROUNDS_MAX = 100;

const OPTIONS = {
  row: { type: "string", multiple: true },
  column: { type: "string", multiple: true },
  rounds: { type: "string" },
  all: { type: "boolean" },
  quick: { type: "boolean" },
  json: { type: "boolean" },
  save: { type: "boolean" },
  list: { type: "boolean" },
  commands: { type: "boolean" },
  instructions: { type: "boolean" },
} as const;

export function parseOptions(args: string[]): Omit<Flags, "rounds"> & { guard: boolean; rounds: number } {
  const { values, positionals } = parseArgs({ args, options: OPTIONS, allowPositionals: true });
  const unknown = positionals.find((name) => name !== "guard");
  if (unknown !== undefined) throw new Error(`Unexpected argument "${unknown}". --list shows the rows and suites.`);
  const guard = positionals.length > 0;
  const count = (["commands", "instructions"] as const).find((name) => values[name]);
  if (count !== undefined && !guard) throw new Error(`--${count} works only with guard.`);
  return { ...values, guard, rounds: roundsOf(values) };
}

export function roundsOf(values: Flags): number {
  const rounds = Number(values.rounds ?? (values.quick ? 1 : ROUNDS_DEFAULT));
  if (!Number.isInteger(rounds) || rounds < 1 || rounds > ROUNDS_MAX) {
    throw new Error(`--rounds must be a whole number from 1 to ${ROUNDS_MAX}.`);
  }
  return rounds;
}

/** Returns the selected rows, each with its `counts` and with column objects in place of names. */
export function selectRows(rows: readonly Row[], options: Omit<Flags, "rounds">): SelectedRow[] {
  checkNames("--row", rows, options.row);
  checkNames("--column", COLUMNS, options.column);
  const selected = rows
    .filter(({ name, isDefault }) => options.row?.includes(name) ?? (options.all || isDefault))
    .map((row) => {
      const supported = [...row.columns, ...(row.extraColumns ?? [])];
      const wanted = options.column ?? (options.all ? supported : row.columns);
      const columns = COLUMNS.filter(({ name }) => supported.includes(name) && wanted.includes(name));
      if (columns.length === 0 && options.row !== undefined) {
        throw new Error(`The row ${row.name} supports only these columns: ${supported.join(", ")}.`);
      }
      return { ...row, columns, counts: options.quick ? { ...row.full, ...row.quick } : row.full };
    })
    .filter(({ columns }) => columns.length > 0);
  if (selected.length === 0) throw new Error("No selected row supports these columns.");
  return selected;
}

export function checkNames(flag: string, items: readonly { name: string }[], names: readonly string[] = []): void {
  const known = items.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`${flag} must be one of ${known.join(", ")}, not ${unknown}.`);
}
