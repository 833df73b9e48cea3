/** A ZIP download is checked on the same files as a clone. */

import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { tempFolder } from "../../support/temp-folder.ts";
import { root } from "./repository.ts";
import { unignoredFiles } from "./unignored-files.ts";

it("lists the files that git would add to an empty repository", () => {
  const repository = tempFolder();
  execFileSync("git", ["init", "--quiet", "--bare", repository], { stdio: "pipe" });
  const list = ["ls-files", "--others", "--exclude-per-directory=.gitignore", "-z"];
  const args = [`--git-dir=${repository}`, `--work-tree=${root}`, ...list];
  const listed = execFileSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 1 << 26 });
  expect(unignoredFiles(root).sort()).toEqual(listed.split("\0").filter(Boolean).sort());
});
