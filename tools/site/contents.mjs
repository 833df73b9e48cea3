/** The table of contents for the sidebar and `llms.txt`. It is read from the manual's own index pages. */

import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("../..", import.meta.url));

/**
 * Returns a tree of `{ text, path?, items? }` from the table rows of an index page. A row that starts with links adds
 * them. Any other row is a group of its links. A link to the index of a subfolder adds that index's rows.
 */
export function contentsOf(index = "docs/README.md") {
  const folder = posix.dirname(index);
  const linksIn = (cell) =>
    [...cell.matchAll(/\[([^\]]+)\]\(([^)#]+\.md)\)/g)].map(([, text, link]) => {
      const path = posix.join(folder, link);
      const isIndex = path.startsWith(`${folder}/`) && path.endsWith("/README.md");
      return { text: text.replaceAll("`", ""), path, items: isIndex ? contentsOf(path) : undefined };
    });
  const rows = readFileSync(join(root, index), "utf8").matchAll(/^\| (.+?) \|(.*)/gm);
  return [...rows].flatMap(([, first, rest]) => {
    if (first.startsWith("[")) return linksIn(first);
    const items = linksIn(rest);
    return items.length === 0 ? [] : [{ text: first, items }];
  });
}
