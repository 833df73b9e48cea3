/** Installs the packages of a folder that is kept out of the root install. */

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const NEWEST_FLAGS = "--no-save --no-package-lock --ignore-scripts --prefer-online --no-audit --no-fund";

/**
 * Does nothing if the lock file is unchanged. Install scripts do not run; `build` is a shell command that follows.
 *
 * With `ECHOMQ_NEWEST=1`, it installs the newest release of each dependency instead, once a day, and prints them.
 */
export function installPackages(folder: string, build = "true", env: Record<string, string> = {}): void {
  const isNewest = process.env["ECHOMQ_NEWEST"] === "1";
  // `npm ls` fails for versions that differ from the manifest, after it has listed them.
  const installNewest = () =>
    `rm -rf node_modules && npm install ${NEWEST_FLAGS} ${newestOf(folder)} && (npm ls --depth=0 || true)`;
  const stamp = isNewest ? "date +%F" : "cat package-lock.json";
  const install = isNewest ? installNewest() : "npm ci --ignore-scripts";
  const steps = `${install} && ${build} && ${stamp} >node_modules/.installed`;
  const script = `${stamp} | cmp -s - node_modules/.installed || (${steps})`;
  // Test files run in parallel, so they take turns where flock is available.
  const [program, ...args] = [...(existsSync("/usr/bin/flock") ? ["flock", "."] : []), "sh", "-c", script];
  const output = execFileSync(program, args, { cwd: folder, env: { ...process.env, ...env }, stdio: "pipe" });
  if (isNewest) process.stdout.write(output);
}

function newestOf(folder: string): string {
  const { dependencies } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { dependencies: object };
  return Object.keys(dependencies)
    .map((name) => `${name}@latest`)
    .join(" ");
}
