/** Checks that `npm ci` was run for the current lock file, to fail early with a clear message. */

import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns an error message, or `undefined` if every package in the lock file is installed. */
export function lackOfInstall(root) {
  if (Number.parseInt(process.versions.node, 10) < 26)
    return `Node.js 26 or later is needed, this is ${process.version}.`;
  const wanted = packagesOf(join(root, "package-lock.json"));
  const installed = packagesOf(join(root, "node_modules", ".package-lock.json"));
  if (installed === undefined) return "Nothing is installed: run npm ci first.";
  const lacking = Object.entries(wanted)
    .filter(([path, entry]) => path !== "" && path.includes("node_modules/") && !isOptional(entry))
    .filter(([path, entry]) => installed[path]?.version !== entry.version)
    .map(([path]) => path.replace(/^.*node_modules\//, ""));
  if (lacking.length === 0) return undefined;
  return `Installed packages do not match package-lock.json: ${lacking.slice(0, 5).join(", ")}. Run npm ci first.`;
}

/** The lock file also lists binaries for other platforms, which are not installed. */
function isOptional(entry) {
  return entry.optional === true || entry.devOptional === true || entry.peer === true;
}

function packagesOf(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8")).packages;
  } catch {
    return undefined;
  }
}
