/**
 * Canonicalizes a folder path, which need not exist, so that different spellings share one store. Node.js modules are
 * looked up at run time so that this file also loads in browsers.
 */

import { EchoMQError } from "../../protocol/errors.ts";

/** The required subset of `node:fs` and `node:path`. */
interface Modules {
  getBuiltinModule?(name: "node:fs"): { realpathSync(path: string): string; existsSync(path: string): boolean };
  getBuiltinModule?(name: "node:path"): {
    resolve(path: string): string;
    dirname(path: string): string;
    basename(path: string): string;
    join(...parts: string[]): string;
  };
}

/**
 * Ignores whitespace around the path, such as a line end from a `.env` file, unless a folder has that exact name.
 *
 * @throws EchoMQError `unsupported` on platforms without a file system.
 */
export function truePath(path: string): string {
  const modules = (globalThis as { readonly process?: Modules }).process;
  const fs = modules?.getBuiltinModule?.("node:fs");
  const paths = modules?.getBuiltinModule?.("node:path");
  if (fs === undefined || paths === undefined) {
    throw new EchoMQError("unsupported", "This platform has no folders: use memory:, or a server");
  }
  const { dirname, basename, join } = paths;
  const find = (from: string): string => {
    try {
      return fs.realpathSync(from);
    } catch {
      const parent = dirname(from);
      return parent === from ? from : join(find(parent), basename(from));
    }
  };
  return find(paths.resolve(fs.existsSync(path) ? path : path.trim() || path));
}
