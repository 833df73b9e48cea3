/** Installs the web frameworks, which are kept out of the main package. */

import { fileURLToPath } from "node:url";
import { installPackages } from "../../support/install-packages.ts";

/** Returns their folder. */
export function installFrameworks(): string {
  const folder = fileURLToPath(new URL("frameworks", import.meta.url));
  installPackages(folder);
  return folder;
}
