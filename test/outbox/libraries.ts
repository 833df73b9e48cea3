/** Installs and loads the database libraries, which are kept out of the main package. */

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const LIBRARIES = fileURLToPath(new URL("libraries", import.meta.url));

/** Compiles better-sqlite3 against the local Node.js headers, unoptimized to save time. */
const BUILD = {
  npm_config_build_from_source: "true",
  npm_config_nodedir: join(process.execPath, "../.."),
  CFLAGS: "-O0",
  CXXFLAGS: "-O0",
};

export async function loadLibraries() {
  // Prisma's install script would download an engine that the tests do not need.
  const steps = "npm ci --ignore-scripts && npm rebuild better-sqlite3 && cp package-lock.json node_modules/.installed";
  const install = `cmp -s package-lock.json node_modules/.installed || (${steps})`;
  // Test files run in parallel, so they take turns where flock is available.
  const [program, ...args] = [...(existsSync("/usr/bin/flock") ? ["flock", "."] : []), "sh", "-c", install];
  execFileSync(program, args, { cwd: LIBRARIES, env: { ...process.env, ...BUILD }, stdio: "pipe" });
  // oxlint-disable-next-line typescript/no-unsafe-return -- their types exist only after this install
  return await import(join(LIBRARIES, "clients.mjs"));
}

/** Generates the Prisma client and loads the larger libraries. Call {@link loadLibraries} first. */
export async function loadOrms() {
  // Prisma neither reports usage nor downloads its migration engine, which `generate` does not run.
  const env = { ...process.env, CHECKPOINT_DISABLE: "1", PRISMA_SCHEMA_ENGINE_BINARY: process.execPath };
  const args = ["node_modules/prisma/build/index.js", "generate", "--no-hints"];
  execFileSync(process.execPath, args, { cwd: LIBRARIES, env, stdio: "pipe" });
  // oxlint-disable-next-line typescript/no-unsafe-return -- their types exist only after the install
  return await import(join(LIBRARIES, "orms.mjs"));
}
