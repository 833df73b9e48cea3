/** cmd.exe has no `#` comments, and neither has an interactive zsh by default. They pass the words on as arguments. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "../tidy/repository.ts";

const SHELL_BLOCK = /^ *```(?:sh|bash|zsh|shell|console)\b.*?^ *```/gms;
const QUOTED = /'[^']*'|"[^"]*"/g;

it("no shell block has a comment", () => {
  const lines = trackedFiles()
    .filter((path) => path.endsWith(".md"))
    .flatMap((page) =>
      (readText(page).match(SHELL_BLOCK) ?? []).flatMap((block) => block.split("\n").map((line) => ({ page, line }))),
    );
  expect(lines).toContainEqual({ page: "README.md", line: "npm ci" });
  expect(lines.filter(({ line }) => /(?:^|\s)#/.test(line.replaceAll(QUOTED, "")))).toEqual([]);
});
