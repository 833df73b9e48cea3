/** Installs the pinned libraries that EchoMQ is compared with. */

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

const BENCH = new URL("..", import.meta.url);
const NPM = { cwd: BENCH, stdio: ["ignore", 2, 2] };

/** Returns the package.json of a folder relative to bench/, or `{}` if there is none. */
export function readPackage(folder) {
  const file = new URL(`${folder}/package.json`, BENCH);
  return existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
}

export function installPeers() {
  const pinned = Object.entries(readPackage(".").dependencies);
  if (pinned.every(([name, version]) => readPackage(`node_modules/${name}`).version === version)) return;
  execFileSync("npm", ["ci", "--ignore-scripts", "--no-audit", "--no-fund"], NPM);
}
