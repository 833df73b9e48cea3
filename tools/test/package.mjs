/**
 * Packs the package and checks it with publint. Also checks that it contains every entry point, every page that it
 * cites, every file that its guides link to, and only the expected folders.
 */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { publint } from "publint";
import { formatMessage } from "publint/utils";
import { packedOf } from "../release/npm-pack.ts";
import { publishedPage } from "../release/published-page.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");

/** What the tarball may contain besides package.json. Source maps are excluded because the sources are not shipped. */
const ALLOWED = [
  /^dist\/esm\/.+\.(?:js|d\.ts)$/,
  /^dist\/(?:cli\/main\.js|.+\.cjs)$/,
  /^dist\/integrations\/dashboard\/LICENSES\.txt$/,
  /^(?:acl|prometheus)\/.+/,
  /^docs\/(?!internals\/|protocol\/).+\.md$/,
  /^examples\/(?!.*node_modules\/).+\.(?:md|mjs|jsx|ts|py|json|html|yaml)$/,
  /^(?:bench|clients\/python)\/README\.md$/,
  /^(?:README|LICENSE|CHANGELOG|SECURITY)/,
];

/**
 * publint suggests conditional `imports` instead of a `browser` map. Tests that load the sources would then load built
 * files too.
 */
const NOT_TAKEN = ["USE_EXPORTS_OR_IMPORTS_BROWSER"];

/** Packs into `folder` without running scripts, because an earlier step built the package. */
function pack(folder) {
  const args = ["pack", "--ignore-scripts", "--json", `--pack-destination=${folder}`];
  const output = execFileSync("npm", args, { cwd: root, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
  const { filename, files } = packedOf(output);
  return { tarball: join(folder, filename), paths: files.map((file) => file.path) };
}

/** The paths in `exports`, under every condition. */
function targetsOf(target) {
  return typeof target === "string" ? [target] : Object.values(target).flatMap(targetsOf);
}

/** The pages that the package's messages and comments cite. */
function citedPages(paths) {
  const texts = paths
    .filter((path) => /\.(?:js|json)$/.test(path))
    .map((path) => readFileSync(join(root, path), "utf8"));
  return [...new Set(texts.flatMap((text) => text.match(/\bdocs\/[\w/.-]+\.md\b/g) ?? []))];
}

/** These list the repository's own pages too. A release points such links, and images, at the repository. */
const INDEXES = ["README.md", "CHANGELOG.md", "docs/README.md"];

/** The links of the guides that lead to no file or folder in the package, as it is installed from a clone. */
function deadLinks(paths) {
  const dead = [];
  for (const path of paths.filter((file) => file.endsWith(".md") && !INDEXES.includes(file))) {
    const isIncluded = (target) => {
      const isPacked = paths.some((file) => `${file}/`.startsWith(target.replace(/\/?$/, "/")));
      if (!isPacked && !target.startsWith("docs/images/")) {
        dead.push(`${path} links to ${target}, which is only in the repository: give its path as text`);
      }
      return isPacked;
    };
    publishedPage(readFileSync(join(root, path), "utf8"), { path, isIncluded });
  }
  return dead;
}

/** The other `imports` of package.json lead to the compiler's output, so the bundles must have resolved them. */
function importsUnshipped(path) {
  return (
    /^dist\/.+\.[jt]s$/.test(path) && /["']#(?!embedded-engines)\w+\//.test(readFileSync(join(root, path), "utf8"))
  );
}

function problemsOf(paths, manifest) {
  const strange = paths.filter((path) => path !== "package.json" && !ALLOWED.some((pattern) => pattern.test(path)));
  const targets = targetsOf([manifest.exports, manifest.imports["#embedded-engines"], manifest.browser]);
  const promised = [...targets, ...Object.values(manifest.bin)].map((path) => path.slice(2));
  const missing = promised.filter((path) => !paths.includes(path));
  const declarationsOf = (path) => path.slice(2).replace(/\.js$/, ".d.ts");
  const untyped = Object.values(manifest.exports).filter((path) => !paths.includes(declarationsOf(path)));
  return [
    ...strange.map((path) => `${path} should not be in the package`),
    ...missing.map((path) => `${path} is listed in package.json but missing from the package`),
    ...paths.filter(importsUnshipped).map((path) => `${path} imports a module that is not in the package`),
    ...citedPages(paths)
      .filter((page) => !paths.includes(page))
      .map((page) => `${page} is cited but missing from the package`),
    ...deadLinks(paths),
    ...untyped.map((path) => `${path} has no declaration file`),
  ];
}

async function main() {
  const folder = mkdtempSync(join(tmpdir(), "echomq-pack-"));
  try {
    const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
    const { tarball, paths } = pack(folder);
    const archive = readFileSync(tarball);
    const content = archive.buffer.slice(archive.byteOffset, archive.byteOffset + archive.byteLength);
    const { messages } = await publint({ pack: { tarball: content }, strict: true });
    const taken = messages.filter(({ code }) => !NOT_TAKEN.includes(code));
    const problems = [...problemsOf(paths, manifest), ...taken.map((message) => formatMessage(message, manifest))];
    for (const problem of problems) console.log(problem);
    process.exitCode = problems.length === 0 ? 0 : 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

await main();
