/**
 * Makes one file of a child program and all that it loads: a heap in which every module has been loaded already, so
 * that a process of it costs little more than one of an empty program.
 */

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "vite";

/** What a killed process leaves is with the system, so no device is needed; one would only be slow. */
export const MEMORY = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();

/** A child that can be started. */
export interface BuiltChild {
  /** The Node.js arguments that precede its own. */
  readonly args: readonly string[];
  /** Takes its files away. */
  remove(): void;
}

/** Builds it from the built package, in a folder of its own. */
export async function buildChild(
  entry = new URL("folder-child.mjs", import.meta.url),
  { snapshot = true } = {},
): Promise<BuiltChild> {
  const folder = mkdtempSync(join(MEMORY, "echomq-child-"));
  const remove = () => rmSync(folder, { recursive: true, force: true });
  try {
    await build({
      configFile: false,
      logLevel: "error",
      // `pg` probes this global, which loads all of `fetch` at every start.
      define: { Response: "undefined" },
      ssr: { noExternal: true },
      build: {
        ssr: fileURLToPath(entry),
        outDir: folder,
        minify: !snapshot,
        rollupOptions: { output: { format: "cjs", entryFileNames: "child.cjs", codeSplitting: false } },
      },
    });
    if (!snapshot) return { args: [join(folder, "child.cjs")], remove };
    const blob = join(folder, "child.blob");
    execFileSync(process.execPath, ["--snapshot-blob", blob, "--build-snapshot", join(folder, "child.cjs")]);
    return { args: ["--snapshot-blob", blob], remove };
  } catch (error) {
    remove();
    throw error;
  }
}
