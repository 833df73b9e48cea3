/**
 * Rewrites the idioms of a transition that the Lua and Rust compilers lack, or would compile to slower code, into index
 * expressions. Both builds read the transitions through this pass; the embedded engine runs them as they are written.
 */

import { ts } from "../lua/typescript.ts";
import { positionTables } from "../spec/positions.ts";
import type { Command } from "../spec/read-spec.ts";
import { lowerLayouts, type ReadFile } from "./layouts.ts";
import { lowerPatterns } from "./patterns.ts";
import { lowerPushes } from "./pushes.ts";
import { SourceEdits } from "./source-edits.ts";

/** Returns a source without `push`, destructuring and layouts. Throws for a form that it cannot lower. */
export function lowered(path: string, text: string, read: ReadFile): string {
  const passes = [lowerPushes, lowerPatterns, lowerLayouts];
  return passes.reduce((source, pass) => {
    const edits = new SourceEdits(path, source);
    pass(edits, read);
    return edits.result();
  }, text);
}

/** Returns a compiler host that reads transitions lowered, and with numbers for the positions that `spec/` names. */
export function loweringHost(options: ts.CompilerOptions, commands: readonly Command[]): ts.CompilerHost {
  const tables = positionTables(commands);
  const read: ReadFile = (path) => ts.sys.readFile(path);
  const readFile: ReadFile = (path) => {
    const text = read(path);
    if (text === undefined || !path.includes("/src/transition/")) return text;
    return lowered(path, text, read)
      .replace(/^import \{[^}]*\} from "[./]+positions\.generated\.ts";/m, (lines) => lines.replaceAll(/./g, ""))
      .replaceAll(/\b([A-Z]+_[A-Z_]+)\.(\w+)/g, (use, table: string, name: string) => {
        const position = tables.get(table)?.indexOf(name);
        if (position === -1) throw new Error(`${path}: spec/ has no ${use}`);
        return `${position ?? use}`;
      });
  };
  return Object.assign(ts.createCompilerHost(options), { readFile });
}
