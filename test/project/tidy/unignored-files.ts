/** Lists the files of a ZIP download, which has no repository to ask, on a machine that may have no git. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the paths below `root` that no `.gitignore` excludes. Those files may use names, slashes and `*`. */
export function unignoredFiles(root: string, folder = "", inherited: readonly RegExp[] = []): string[] {
  const file = join(root, folder, ".gitignore");
  const lines = existsSync(file) ? (readFileSync(file, "utf8").match(/^[^#\s].*/gm) ?? []) : [];
  const rules = [...inherited, ...lines.map((line) => ruleOf(line, folder))];
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}${entry.name}${entry.isDirectory() ? "/" : ""}`;
    if (entry.name === ".git" || rules.some((rule) => rule.test(path))) return [];
    return entry.isDirectory() ? unignoredFiles(root, path, rules) : [path];
  });
}

function ruleOf(line: string, folder: string): RegExp {
  if (/[^\w./*-]|\*\*/.test(line)) throw new Error(`${folder}.gitignore has an unsupported pattern: ${line}`);
  // A slash before its end ties a pattern to its own folder.
  const pattern = line.slice(0, -1).includes("/") ? `^${folder}${line.replace(/^\//, "")}` : `(?:^|/)${line}`;
  return new RegExp(`${pattern.replaceAll(".", "\\.").replaceAll("*", "[^/]*")}/?$`);
}
