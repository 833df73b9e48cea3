/** Lists the modules that the process has loaded. Node.js has such a list only for CommonJS. */

import { createRequire } from "node:module";

/** Returns the exports of each loaded CommonJS module whose path matches. */
export function loadedModules(pattern: RegExp): [path: string, exports: unknown][] {
  return Object.entries(createRequire(process.execPath).cache)
    .filter(([path]) => pattern.test(path))
    .map(([path, loaded]) => [path, loaded?.exports]);
}
