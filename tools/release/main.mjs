/**
 * `npm run release`: checks versions and the changelog, builds every package and tries each one. It publishes nothing.
 *
 * `--repository <url>` is the address that the packages link to. `--tag <name>` demands a release that is fit to
 * publish under that tag. `--out <folder>` replaces `release/`. `--as-built` packs the existing JavaScript and module
 * instead of rebuilding.
 */

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { buildPackages } from "./packages.mjs";
import { repositoryUrl } from "./published-page.ts";
import { tryPackages } from "./trials.mjs";
import { checkVersions } from "./versions.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

async function main(scratch) {
  const text = { type: "string" };
  const { values } = parseArgs({
    options: { out: text, repository: text, tag: text, "as-built": { type: "boolean" } },
  });
  const repository = values.repository === undefined ? undefined : repositoryUrl(values.repository);
  const { version, isDated, problems } = checkVersions((path) => readOrEmpty(join(root, path)));
  const unfinished = [];
  if (!isDated) unfinished.push(`Date ${version} in CHANGELOG.md before you publish it.`);
  if (repository === undefined) unfinished.push("Pass --repository, so that the packages link to their documentation.");
  if (values.tag !== undefined) {
    problems.push(...unfinished);
    if (values.tag !== `v${version}`) problems.push(`The tag must be v${version}, as in package.json.`);
  }
  if (problems.length > 0) throw new Error(problems.join("\n"));
  console.log(`ok   every version is ${version}, and the changelog describes it`);
  const out = resolve(values.out ?? join(root, "release"));
  mkdirSync(out, { recursive: true });
  const packages = await buildPackages({
    root,
    out,
    scratch,
    version,
    repository,
    isBuilt: values["as-built"] === true,
  });
  await tryPackages(packages, scratch);
  console.log(`\nNothing was published. The packages are in ${relative(process.cwd(), out) || "."}.`);
  for (const step of unfinished) console.log(`This is a trial build. ${step}`);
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
