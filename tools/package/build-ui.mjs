/**
 * Bundles the dashboard and the playground.
 *
 * The dashboard serves its assets from a JavaScript module, so it still finds them after an application is bundled.
 * The playground is also written as a static site.
 */

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { build } from "vite";

const root = fileURLToPath(new URL("../..", import.meta.url));
const read = (path) => readFileSync(join(root, path), "utf8");
const licenses = [read("node_modules/@fontsource-variable/inter/LICENSE")];

function write(path, content) {
  const file = join(root, "dist", path);
  mkdirSync(dirname(file), { recursive: true });
  // `npm pack` rebuilds while tests read these files.
  if (!existsSync(file) || readFileSync(file, "utf8") !== content) writeFileSync(file, content);
}

async function bundle(entry) {
  const isStyle = entry.endsWith(".css");
  const { output } = await build({
    root: join(root, "ui"),
    configFile: false,
    logLevel: "error",
    oxc: { jsx: { development: false } },
    build: {
      write: false,
      license: !isStyle,
      assetsInlineLimit: () => true,
      // Keeps `light-dark()`, which the themes depend on.
      cssTarget: ["chrome123", "firefox120", "safari17.5"],
      // Unlike a module, a classic script also loads from a `file:` URL.
      rollupOptions: { input: join(root, "ui", entry), output: { format: isStyle ? "es" : "iife" } },
    },
  });
  const find = (extension) => output.find(({ fileName }) => fileName.endsWith(extension));
  if (isStyle) return find(".css").source;
  licenses.push(find(".md").source);
  return find(".js").code;
}

const files = {
  "dashboard.js": await bundle("dashboard/main.tsx"),
  "playground.js": await bundle("playground/main.tsx"),
  "style.css": await bundle("style/main.css"),
  "icon.svg": read("ui/icon.svg"),
};

function page(name, urlOf) {
  return read("ui/page.html")
    .replaceAll("PAGE", name)
    .replaceAll(/\.\/([a-z.]+)/g, (_, file) => urlOf(file));
}

/** A query-only URL resolves under any mount path or proxy prefix, with or without a trailing slash. */
function servedUrl(file) {
  return `?asset=${file}&amp;v=${createHash("sha256").update(files[file]).digest("hex").slice(0, 12)}`;
}

for (const name of ["dashboard", "playground"]) files[`${name}.html`] = page(name, servedUrl);
const packed = Object.entries(files).map(([name, text]) => [name, gzipSync(text).toString("base64")]);
write("integrations/dashboard/http/assets.cjs", `exports.ASSETS = new Map(${JSON.stringify(packed)});\n`);
write(
  "playground/index.html",
  page("playground", (file) => file),
);
for (const name of ["playground.js", "style.css", "icon.svg"]) write(`playground/${name}`, files[name]);
for (const folder of ["integrations/dashboard", "playground"]) write(`${folder}/LICENSES.txt`, licenses.join("\n"));
