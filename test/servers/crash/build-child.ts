/**
 * Bundles a child program into a startup snapshot with every module loaded, so that it starts almost as fast as an
 * empty program.
 */

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "vite";

/** A killed process's writes survive in the page cache, so a real disk would only be slower. */
export const MEMORY = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();

/** A child that can be started. */
export interface BuiltChild {
  /** The Node.js arguments that precede its own. */
  readonly args: readonly string[];
  /** Deletes its files. */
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
