/** Finds the native module that `npm run build:native` built, or explains why it is missing. */

import { existsSync } from "node:fs";
import { MODULE_PATH } from "../../../tools/rust/module-path.ts";

/** The path of the module. */
export function nativeModule(): string {
  return MODULE_PATH;
}

/**
 * Why the module cannot be tested, for `describe.skipIf`; `undefined` when it is there, and where it is demanded: then
 * whatever needs it fails.
 */
export function whyNoNative(): string | undefined {
  if (process.env["ECHOMQ_NATIVE"] === "require") return undefined;
  return existsSync(MODULE_PATH) ? undefined : "there is no native module; npm run build:native builds it";
}
