/** Locates the built module, which is outside the source tree. */

import { join } from "node:path";

const root = join(import.meta.dirname, "../..");

/** Cargo's target folder. */
export const TARGET_FOLDER = join(root, "node_modules/.cache/echomq/native/target");

const SUFFIX = process.platform === "darwin" ? "dylib" : "so";

/** The path of the built module. */
export const MODULE_PATH = join(TARGET_FOLDER, "release", `libtrafikey.${SUFFIX}`);
