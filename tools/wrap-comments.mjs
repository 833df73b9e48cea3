/**
 * Wraps block comments that exceed the line limit, which the formatter does not do.
 *
 * A paragraph is rewrapped only from its first overlong line, to keep diffs small. Tables, code fences and
 * examples are unchanged.
 *
 * Usage: `node tools/wrap-comments.mjs [path…]`. The default is all tracked sources.
 */

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const COLUMNS_MAX = 120;
const root = join(dirname(fileURLToPath(import.meta.url)), "..");

/** Matches a block comment line: its margin, optional list marker and text. */
const PROSE = /^(\s*\* +)(- |\d+\. )?(?![-|`]{1,3}(?:\s|$|`))(\S.*)$/;

/** Matches a single-line block comment. */
const SINGLE = /^(\s*)\/\*\* (\S.*) \*\/$/;

/** Wraps every overlong comment line in `text`. */
export function wrapped(text) {
  const lines = text.split("\n");
  let isExample = false;
  for (let at = 0; at < lines.length; at++) {
    if (/^\s*\*(?: @|\/)/.test(lines[at])) isExample = lines[at].includes("@example");
    if (isExample || lines[at].length <= COLUMNS_MAX) continue;
    const single = SINGLE.exec(lines[at]);
    if (single !== null) lines.splice(at, 1, `${single[1]}/**`, `${single[1]} * ${single[2]}`, `${single[1]} */`);
    const match = PROSE.exec(lines[at]);
    if (match !== null && lines[at].length > COLUMNS_MAX) wrapLine(lines, at, match);
  }
  return lines.join("\n");
}

/** Moves excess words to the paragraph's next line, or to a new line. */
function wrapLine(lines, at, [, margin, mark = "", words]) {
  const cut = words.lastIndexOf(" ", COLUMNS_MAX - margin.length - mark.length);
  if (cut <= 0) return;
  lines[at] = margin + mark + words.slice(0, cut);
  const rest = words.slice(cut + 1);
  // Continuation lines are indented by the list marker's width, or by two after a tag.
  const inner = margin + " ".repeat(words.startsWith("@") ? 2 : mark.length);
  const next = PROSE.exec(lines[at + 1] ?? "");
  const goesOn = next !== null && next[1] === inner && next[2] === undefined && !next[3].startsWith("@");
  if (goesOn) lines[at + 1] = `${inner}${rest} ${next[3]}`;
  else lines.splice(at + 1, 0, inner + rest);
}

function main(paths) {
  const args = ["ls-files", "-z", "src", "conformance", "test", "tools", "bench"];
  const tracked = () => execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\0");
  const sources = (paths.length > 0 ? paths : tracked()).filter((path) => /\.(?:ts|mts|mjs)$/.test(path));
  for (const path of sources.filter((source) => !source.endsWith(".generated.ts"))) {
    const text = readFileSync(join(root, path), "utf8");
    const result = wrapped(text);
    if (result === text) continue;
    writeFileSync(join(root, path), result);
    console.log(`wrapped ${path}`);
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) main(process.argv.slice(2));
