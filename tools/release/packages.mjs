/**
 * Builds the four packages of a release. The repository's address goes into copies, so the checkout stays unchanged.
 */

import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { packedOf } from "./npm-pack.ts";
import { publishedPage, repositoryFields } from "./published-page.ts";
import { pythonWith, run } from "./run.mjs";

/** Resolves to the path of each package in `out`. */
export async function buildPackages(release) {
  const { root, out, repository, isBuilt } = release;
  if (!isBuilt) {
    // Files of moved or deleted sources would otherwise ship.
    rmSync(join(root, "dist"), { recursive: true, force: true });
    await run(root, "npm", "run", "build");
  }
  const flags = [...(isBuilt ? ["--as-built"] : []), ...(repository === undefined ? [] : ["--repository", repository])];
  const packages = {
    tarball: await packNode(release),
    native: await run(root, process.execPath, "tools/rust/pack.mjs", "--out", out, ...flags),
    ...(await packPython(release)),
  };
  for (const path of Object.values(packages)) console.log(`ok   built ${basename(path)}`);
  return packages;
}

/** Packs the built npm package as a release publishes it, and resolves to the tarball's path. */
export async function packNode({ root, out, scratch, version, repository }) {
  const copy = join(scratch, "node");
  const { files } = packedOf(await run(root, "npm", "pack", "--ignore-scripts", "--dry-run", "--json"));
  for (const { path } of files) cpSync(join(root, path), join(copy, path));
  for (const { path } of files.filter((file) => file.path.endsWith(".md"))) {
    // npm shows the README without the package's other files.
    const isIncluded = (target) => path !== "README.md" && existsSync(join(copy, target));
    edit(join(copy, path), (text) => publishedPage(text, { path, repository, version, isIncluded }));
  }
  edit(join(copy, "package.json"), (text) => {
    const manifest = { ...JSON.parse(text), ...(repository === undefined ? {} : repositoryFields(repository)) };
    for (const cloneOnly of ["scripts", "workspaces", "devDependencies"]) delete manifest[cloneOnly];
    return `${JSON.stringify(manifest, undefined, 2)}\n`;
  });
  await run(copy, "npm", "pack", `--pack-destination=${out}`);
  return join(out, `echomq-${version}.tgz`);
}

async function packPython({ root, out, scratch, version, repository }) {
  const copy = join(scratch, "python");
  const sources = await run(root, "git", "ls-files", "clients/python", "lua", "spec");
  for (const source of sources.split("\n")) cpSync(join(root, source), join(copy, source));
  const path = "clients/python/README.md";
  edit(join(copy, path), (text) => publishedPage(text, { path, repository, version }));
  if (repository !== undefined) {
    edit(join(copy, "clients/python/pyproject.toml"), (text) => `${text}\n[project.urls]\nSource = "${repository}"\n`);
  }
  // `build` makes the wheel from the sdist, which proves that the sdist is complete.
  await run(copy, await pythonWith(scratch, "build>=1.2,<2"), "-m", "build", "--outdir", out, "clients/python");
  return { wheel: join(out, `echomq-${version}-py3-none-any.whl`), sdist: join(out, `echomq-${version}.tar.gz`) };
}

function edit(file, change) {
  writeFileSync(file, change(readFileSync(file, "utf8")));
}
