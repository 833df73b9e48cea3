/**
 * `npm run release`: checks versions and the changelog, builds every package and tries each one. It publishes nothing.
 *
 * `--out <folder>` replaces `release/`. `--as-built` packs the existing JavaScript and module instead of rebuilding.
 */

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { buildPackages } from "./release/packages.mjs";
import { tryPackages } from "./release/trials.mjs";
import { checkVersions } from "./release/versions.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));

async function main(scratch) {
  const { values } = parseArgs({ options: { out: { type: "string" }, "as-built": { type: "boolean" } } });
  const { version, isDated, problems } = checkVersions((path) => readOrEmpty(join(root, path)));
  if (problems.length > 0) throw new Error(problems.join("\n"));
  console.log(`ok   every version is ${version}, and the changelog describes it`);
  const out = resolve(values.out ?? join(root, "release"));
  mkdirSync(out, { recursive: true });
  const packages = await buildPackages({ root, out, scratch, version, isBuilt: values["as-built"] === true });
  await tryPackages(packages, scratch);
  console.log(`\nNothing was published. The packages are in ${relative(process.cwd(), out) || "."}.`);
  if (!isDated) console.log(`This is a trial build: date ${version} in CHANGELOG.md before you publish it.`);
}

function readOrEmpty(path) {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

const scratch = mkdtempSync(join(tmpdir(), "echomq-release-"));
try {
  await main(scratch);
} catch (error) {
  console.error(`FAIL ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
