/** The TypeScript compiler API that the generator uses, at the version pinned by the Lua build. */

import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const lua = join(fileURLToPath(import.meta.url), "../../../tools/lua/package.json");

export const ts = createRequire(lua)("typescript");
