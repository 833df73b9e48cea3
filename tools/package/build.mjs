/**
 * Bundles the compiled modules into `dist/cjs/`, and writes the ES module wrappers in `dist/entry/`.
 *
 * Node.js loads this one bundle for both `import` and `require`, which is much faster than loading hundreds of modules.
 */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, isAbsolute, join, posix, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "rolldown";
import { entryPoints } from "./entry-points.mjs";
import { ignoreList } from "./ignore-list.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));
const dist = join(root, "dist");

/** Keeps `import.meta.url` pointing at the compiled module, so that files next to it are still found. */
const moduleUrls = {
  name: "module-urls",
  transform: {
    filter: { code: "import.meta.url" },
    handler(code, id) {
      const path = JSON.stringify(`/../${relative(dist, id).replaceAll("\\", "/")}`);
      const url = `process.getBuiltinModule("node:url").pathToFileURL(__dirname + ${path}).href`;
      return code.replaceAll("import.meta.url", url);
    },
  },
};

/** The dashboard's assets are large and import nothing, so the bundle loads the same file as the modules do. */
const sharedAssets = {
  name: "shared-assets",
  resolveId: {
    filter: { id: /^\.\/assets\.cjs$/ },
    handler: () => ({ id: "../integrations/dashboard/http/assets.cjs", external: true }),
  },
};

async function bundle(entries) {
  const { output } = await build({
    cwd: dist,
    input: Object.fromEntries(entries.map(({ name, module }) => [name, join(dist, module)])),
    external: (id) => !/^[.#]/.test(id) && !isAbsolute(id),
    platform: "node",
    preserveEntrySignatures: "strict",
    plugins: [moduleUrls, sharedAssets],
    makeAbsoluteExternalsRelative: false,
    checks: { pluginTimings: false },
    write: false,
    output: {
      format: "cjs",
      strict: true,
      exports: "named",
      comments: { jsdoc: false },
      chunkFileNames: "chunk-[name].js",
      keepNames: true,
      // Jest has no import() by default.
      dynamicImportInCjs: false,
    },
  });
  return output;
}

/**
 * Copies a declaration file and those it imports. These copies are the only declarations that the package ships.
 * TypeScript takes their module format from the folder, and both formats can import CommonJS.
 */
function addTypes(files, module) {
  const path = module.replace(/\.[jt]s$/, ".d.ts");
  if (files.has(`cjs/types/${path}`)) return;
  const text = readFileSync(join(dist, path), "utf8");
  files.set(`cjs/types/${path}`, text);
  const code = text.replaceAll(/\/\*\*.*?\*\//gs, "");
  for (const [, specifier] of code.matchAll(/(?:from |import[ (])"(\.[^"]+)"/g)) {
    addTypes(files, posix.join(posix.dirname(path), specifier));
  }
}

/** Leaves unchanged files alone, because `npm pack` rebuilds while tests read them. */
function write(files) {
  for (const [name, text] of files) {
    const path = join(dist, name);
    mkdirSync(dirname(path), { recursive: true });
    if (!existsSync(path) || readFileSync(path, "utf8") !== text) writeFileSync(path, text);
  }
  for (const name of readdirSync(join(dist, "cjs"))) {
    if (name !== "types" && !files.has(`cjs/${name}`)) rmSync(join(dist, "cjs", name));
  }
}

const entries = entryPoints(root);
const chunks = await bundle(entries);
const files = new Map(chunks.map(({ fileName, code }) => [`cjs/${fileName}`, code]));
files.set("cjs/package.json", '{ "type": "commonjs" }\n');
files.set(".npmignore", ignoreList(root));
for (const { name, module } of entries) {
  const names = chunks.find(({ fileName }) => fileName === `${name}.js`).exports.join(", ");
  files.set(`entry/${name}.js`, `import bundle from "../cjs/${name}.js";\nexport const { ${names} } = bundle;\n`);
  files.set(`entry/${name}.d.ts`, `export * from "../cjs/${name}.js";\n`);
  files.set(`cjs/${name}.d.ts`, `export * from "./types/${module}";\n`);
  addTypes(files, module);
}
write(files);
// The next `tsc -b` then restores its own wrappers, so that `import` never loads a stale bundle.
rmSync(join(dist, "entry", ".tsbuildinfo"), { force: true });
