/** Reads the commands in `spec/` for the generators. */

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** A key or an argument. */
export interface Named {
  readonly name: string;
}

/** The part of a command's file that the typed generators read. `spec/_schema.json` describes all of it. */
export interface Command {
  readonly verb: string;
  readonly plane: string;
  readonly keys: readonly Named[];
  readonly moreKeys?: readonly string[];
  readonly args: readonly Named[];
  readonly optional?: readonly Named[];
  readonly rest?: { readonly groups?: Readonly<Record<string, readonly string[]>> };
}

const SPEC = join(import.meta.dirname, "../../spec");

/** Returns all commands, sorted by group and name. */
export function readCommands(): Command[] {
  return globSync("*/*.json", { cwd: SPEC })
    .sort()
    .map((path) => JSON.parse(readFileSync(join(SPEC, path), "utf8")) as Command);
}
