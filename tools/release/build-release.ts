/** Builds earlier releases from git history, for the upgrade tests and the benchmarks. */

import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

export const COMMITS = {
  "0.1.0": "ba0de7836163fb7f0ceac9b7b8adf4bc27d0aaf6",
  "0.2.0": "775779a4c60ba5389f609ddba0667ef2d71d522f",
  "0.3.0": "149746c498299f1f8f56a7b942ca5d803a476c1c",
  "0.4.0": "1fbc6a556d8a3bb95ac56554b1e3cdc2fd4156a8",
  "0.5.0": "a1b5df072317c4461ae9176ebf5807797919ecce",
  "0.6.0": "50903b358e79a98b367308aecb0445ae2ead18b5",
  "0.7.0": "5ff2c0a6a6e2ed66007063ee88acdfb0b5f6430b",
  "0.8.0": "7fb7f2cf17a5840eeab4dded3f74d5fdda3dac55",
  "0.9.0": "ea2a530d2eb75cdd2f1002f23d636d3f716b3498",
  "0.10.0": "6dd2d621b6c5ddb36c425f242db66a7f7ef145fa",
  "0.11.0": "4f6415a6b568bddc7c31d460b9a8d7d221def3bc",
  "0.12.0": "4e4f1430e443b7264d4344b50db82826e9084d7b",
  "0.13.0": "c27a1074eb7a33298d1ae0eea530b1708e2a1322",
};

export type Release = keyof typeof COMMITS;

const root = fileURLToPath(new URL("../..", import.meta.url));
const run = promisify(execFile);

/** Builds the release with its own locked dependencies, unless it is cached, and returns its folder. */
export async function buildRelease(release: Release): Promise<string> {
  const commit = COMMITS[release];
  const cache = join(root, `node_modules/.cache/echomq/release-${release}`);
  if (existsSync(cache)) return cache;
  mkdirSync(dirname(cache), { recursive: true });
  // Vite ignores tsconfig.json below node_modules, so the build runs elsewhere.
  const cwd = mkdtempSync(join(tmpdir(), "echomq-release-"));
  const staged = join(dirname(cache), basename(cwd));
  try {
    await run("git", ["archive", "--output", join(cwd, "source.tar"), commit], { cwd: root }).catch(
      (cause: unknown) => {
        throw new Error(`Cannot read commit ${commit}. In a shallow clone, run git fetch --unshallow.`, { cause });
      },
    );
    await run("tar", ["-xf", "source.tar"], { cwd });
    await installLocked(cwd);
    // The release's types were checked when it was made.
    const { scripts } = JSON.parse(readFileSync(join(cwd, "package.json"), "utf8")) as { scripts: { build: string } };
    await run("npm", ["exec", "--call", scripts.build.replace("tsc -b", "tsc -b --noCheck")], { cwd });
    await run("mv", [cwd, staged]);
    renameSync(staged, cache);
  } catch (error) {
    // Another test file may have finished the same build first.
    if (!existsSync(cache)) throw error;
  } finally {
    for (const folder of [cwd, staged]) rmSync(folder, { recursive: true, force: true });
  }
  return cache;
}

/**
 * A release locks nearly the same packages as this checkout, and copying them is much faster than unpacking them again.
 * npm then replaces those that differ from the release's lock file.
 */
async function installLocked(cwd: string): Promise<void> {
  const [source, target] = [join(root, "node_modules"), join(cwd, "node_modules")];
  const names = readdirSync(source).filter((name) => name === ".bin" || !name.startsWith("."));
  mkdirSync(target);
  await run("cp", ["-RP", ...names, target], { cwd: source });
  const flags = ["--no-save", "--include=dev", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund"];
  await run("npm", ["install", ...flags], { cwd });
}
