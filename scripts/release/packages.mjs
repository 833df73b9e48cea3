/** Builds the four packages of a release. */

import { rmSync } from "node:fs";
import { basename, join } from "node:path";
import { pythonWith, run } from "./run.mjs";

/** Resolves to the path of each package in `out`. */
export async function buildPackages({ root, out, scratch, version, isBuilt }) {
  if (!isBuilt) {
    // Files of moved or deleted sources would otherwise ship.
    rmSync(join(root, "dist"), { recursive: true, force: true });
    await run(root, "npm", "run", "build");
  }
  await run(root, "npm", "pack", "--ignore-scripts", `--pack-destination=${out}`);
  const packNative = ["tools/rust/pack.mjs", "--out", out, ...(isBuilt ? ["--as-built"] : [])];
  const native = await run(root, process.execPath, ...packNative);
  // `build` makes the wheel from the sdist, which proves that the sdist is complete.
  await run(root, await pythonWith(scratch, "build>=1.2,<2"), "-m", "build", "--outdir", out, "clients/python");
  const packages = {
    tarball: join(out, `echomq-${version}.tgz`),
    native,
    wheel: join(out, `echomq-${version}-py3-none-any.whl`),
    sdist: join(out, `echomq-${version}.tar.gz`),
  };
  for (const path of Object.values(packages)) console.log(`ok   built ${basename(path)}`);
  return packages;
}
