/** Installs the packages of a folder that is kept out of the root install. */

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";

/** Does nothing if the lock file is unchanged. Install scripts do not run; `build` is a shell command that follows. */
export function installPackages(folder: string, build = "true", env: Record<string, string> = {}): void {
  const steps = `npm ci --ignore-scripts && ${build} && cp package-lock.json node_modules/.installed`;
  const script = `cmp -s package-lock.json node_modules/.installed || (${steps})`;
  // Test files run in parallel, so they take turns where flock is available.
  const [program, ...args] = [...(existsSync("/usr/bin/flock") ? ["flock", "."] : []), "sh", "-c", script];
  execFileSync(program, args, { cwd: folder, env: { ...process.env, ...env }, stdio: "pipe" });
}
