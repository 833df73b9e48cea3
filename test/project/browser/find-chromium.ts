/** Finds Chromium on this machine, or explains why it is missing. */

import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

/** The headless shell comes first: it has no browser window to draw, and opens a page with a quarter of the CPU. */
const NAMES = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

/** The path of a Chromium: `ECHOMQ_CHROMIUM`, else the first on the `PATH`; `undefined` when there is none. */
export function findChromium(): string | undefined {
  const named = process.env["ECHOMQ_CHROMIUM"];
  if (named !== undefined && named !== "") return named;
  return findProgram(NAMES);
}

/** The first program on the `PATH` that has one of these names. */
export function findProgram(names: readonly string[]): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return folders.flatMap((folder) => names.map((name) => join(folder, name))).find((path) => isProgram(path));
}

/**
 * Why nothing can be tested in a browser, for `describe.skipIf`; `undefined` when there is one, and where it is
 * demanded: then whatever needs it fails.
 */
export function whyNoChromium(): string | undefined {
  if (process.env["ECHOMQ_BROWSER"] === "require") return undefined;
  return findChromium() === undefined ? "there is no Chromium; apt-get install chromium brings one" : undefined;
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
