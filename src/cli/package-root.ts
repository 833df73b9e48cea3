/**
 * Locates the package, for its native module.
 *
 * The root is the nearest ancestor with this package's `package.json`, which works from `dist/` and `src/`.
 */

import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

/** Returns the package's root folder. Throws if the CLI was moved out of its package. */
export function packageRoot(): string {
  for (let folder = dirname(fileURLToPath(import.meta.url)); ; folder = dirname(folder)) {
    const manifest = join(folder, "package.json");
    const { name } = existsSync(manifest) ? (JSON.parse(readFileSync(manifest, "utf8")) as { name?: string }) : {};
    if (name === "echomq") return folder;
    if (folder === dirname(folder))
      throw new Error("cannot find the echomq package that contains this CLI: reinstall echomq");
  }
}
