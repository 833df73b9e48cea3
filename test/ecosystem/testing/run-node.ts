/** Installs the test runners and database libraries, and runs programs that use them. */

import { execFile } from "node:child_process";
import { join } from "node:path";
import { root } from "../../project/tidy/repository.ts";
import { installPackages } from "../../support/install-packages.ts";

export const PACKAGES = join(import.meta.dirname, "packages");
export const JEST = ["--experimental-vm-modules", join(PACKAGES, "node_modules/jest/bin/jest.js"), "--no-watchman"];
export const VITEST = join(root, "node_modules/vitest/vitest.mjs");

/** Prisma neither reports usage nor downloads its migration engine, which `generate` does not run. */
const PRISMA = { CHECKPOINT_DISABLE: "1", PRISMA_SCHEMA_ENGINE_BINARY: process.execPath };

export function installTestingPackages(): void {
  installPackages(PACKAGES, "node node_modules/prisma/build/index.js generate --no-hints", PRISMA);
}

/** Runs `node` in the folder `runners`. Rejects with the output if it fails. */
export function outputOf(args: readonly string[], env: object = {}): Promise<string> {
  const options = { cwd: join(import.meta.dirname, "runners"), env: { NO_COLOR: "1", ...env }, timeout: 540_000 };
  return new Promise((resolve, reject) => {
    execFile(process.execPath, args, options, (error, stdout, stderr) =>
      error === null ? resolve(stdout + stderr) : reject(new Error(stdout + stderr)),
    );
  });
}
