/** Copies the Markdown pages to `tools/site/staged/`, once for VitePress and once as plain text for `llms.txt`. */

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { publishedPage } from "../release/published-page.ts";
import { contentsOf, root } from "./contents.mjs";

const STAGED = join(root, "tools/site/staged");
const CHEAT_SHEET = "docs/start/cheat-sheet.md";

const { version, description } = JSON.parse(read("package.json"));

export function stagePages({ repository, base }) {
  const contents = contentsOf();
  const docs = readdirSync(join(root, "docs"), { recursive: true }).map((path) => `docs/${path}`);
  const listed = contents.flatMap(pagesIn).map(({ path }) => path);
  const pages = new Set(["README.md", ...listed, ...docs.filter((path) => path.endsWith(".md"))]);
  const images = new Set();
  const isIncluded = (path) => {
    if (/\.(?:png|svg)$/.test(path)) images.add(path);
    return pages.has(path) || images.has(path);
  };
  rmSync(STAGED, { recursive: true, force: true });
  for (const path of pages) {
    const page = publishedPage(String(read(path)), { path, repository, version, isIncluded });
    const text = page.replaceAll(/^<!--[\s\S]*?-->\n/gm, "").replaceAll(/^(```\w+) .*/gm, "$1");
    write(`public/${path}`, text);
    write(path.replace("README.md", "index.md"), text.replaceAll(/(\]\([\w./-]*)README\.md/g, "$1index.md"));
  }
  for (const path of images) write(path, read(path));
  // The prebuilt file, because bundling Mermaid takes longer than building all pages.
  write("public/mermaid.min.js", read("tools/site/node_modules/mermaid/dist/mermaid.min.js"));
  write("public/llms.txt", llmsText(contents, base));
}

function llmsText(contents, base) {
  const sections = contents.map((section) => {
    const links = pagesIn(section).map(({ text, path }) => `- [${text}](${base}${path})\n`);
    return `## ${section.text}\n\n${links.join("")}`;
  });
  return [`# EchoMQ\n\n> ${description}\n`, cheatSheet(base), ...sections].join("\n");
}

/** The cheat sheet as a section of `llms.txt`, whose links start at the site's root. */
function cheatSheet(base) {
  const linkFromRoot = (_, link) => `](${base}${posix.join(CHEAT_SHEET, "..", link)})`;
  return `#${read(`tools/site/staged/public/${CHEAT_SHEET}`)}`.replaceAll(/\]\(([^)]+)\)/g, linkFromRoot);
}

function pagesIn(entry) {
  return [...(entry.path === undefined ? [] : [entry]), ...(entry.items ?? []).flatMap(pagesIn)];
}

function read(path) {
  return readFileSync(join(root, path));
}

function write(path, content) {
  mkdirSync(dirname(join(STAGED, path)), { recursive: true });
  writeFileSync(join(STAGED, path), content);
}
