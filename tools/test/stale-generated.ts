/**
 * Finds out whether generated files may be stale, without the half minute that the generators take.
 *
 * The files count as current if nothing has changed since the last commit that regenerated any, or since the last
 * successful run of the generators. Even a changed comment is therefore reported. `npm run check` compares exactly.
 */

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** The generators' main inputs, including their own code. */
const INPUTS = [
  "spec",
  "src/transition",
  "src/protocol/shared-values.ts",
  "src/storage/valkey/call/link-script.ts",
  "tools/generate.mjs",
  "tools/claim",
  "tools/lowering",
  "tools/lua",
  "tools/spec",
  "tools/sweep",
];

/** Git pathspecs of the generated code and pages. */
const OUTPUTS = ["lua", "*.generated.ts", "docs/protocol/*-reference.md", "docs/reference/errors.md"];

/** Holds the fingerprint of the last successful run. Committing it would cause a conflict in every merge. */
const RECORD = "node_modules/.cache/echomq/generated-from";

/** Records that the generated files match their inputs. */
export function recordGenerated(root: string): void {
  mkdirSync(dirname(join(root, RECORD)), { recursive: true });
  writeFileSync(join(root, RECORD), fingerprint(root));
}

/** Returns a warning that names the changed inputs, or `undefined` if the generated files count as current. */
export function staleWarning(root: string): string | undefined {
  const git = (...args: string[]) =>
    execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\n").filter(Boolean);
  const [regenerated = "HEAD"] = git("log", "-1", "--format=%H", "--", ...OUTPUTS);
  const changed = [
    ...git("diff", "--name-only", regenerated, "--", ...INPUTS),
    ...git("ls-files", "--others", "--exclude-standard", "--", ...INPUTS),
  ];
  if (changed.length === 0) return undefined;
  if (existsSync(join(root, RECORD)) && readFileSync(join(root, RECORD), "utf8") === fingerprint(root))
    return undefined;
  const others = changed.length > 1 ? ` and ${changed.length - 1} more` : "";
  return `Generated files may be stale, because ${changed[0]}${others} changed. Run: npm run generate`;
}

/** Includes `lua/`, so that discarding the generated changes invalidates the record. */
function fingerprint(root: string): string {
  const hash = createHash("sha1");
  for (const path of [...INPUTS, "lua"].flatMap((top) => filesIn(root, top))) {
    hash.update(`${path}\0`).update(readFileSync(join(root, path)));
  }
  return hash.digest("hex");
}

function filesIn(root: string, path: string): string[] {
  const stats = statSync(join(root, path), { throwIfNoEntry: false });
  if (stats === undefined || path.endsWith("/node_modules")) return [];
  if (stats.isFile()) return [path];
  return readdirSync(join(root, path))
    .sort()
    .flatMap((name) => filesIn(root, `${path}/${name}`));
}
