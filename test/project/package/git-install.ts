/** Installs this checkout from a git URL. */

import { cpSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { uniqueFolder } from "../../support/temp-folder.ts";
import { readText, root, trackedFiles } from "../tidy/repository.ts";
import type { ConsumerProject } from "./consumer-project.ts";

/** Commits this checkout to a new repository in `folder`, and returns the URL of that commit. */
export async function gitUrl(project: ConsumerProject, folder: string): Promise<string> {
  const repository = uniqueFolder(folder);
  for (const path of trackedFiles()) cpSync(join(root, path), join(repository, path));
  const settings = ["user.name=test", "user.email=test@example.com", "commit.gpgsign=false"];
  const git = (...args: string[]) =>
    project.run("git", "-C", repository, ...settings.flatMap((setting) => ["-c", setting]), ...args);
  for (const args of [["init"], ["add", "."], ["commit", "-qm", "Snapshot"]]) await git(...args);
  return `git+${pathToFileURL(repository).href}#${(await git("rev-parse", "HEAD")).trim()}`;
}

/** Runs the documented commands. */
export async function installFromGit(project: ConsumerProject, url: string): Promise<void> {
  const [, commands] = /^```sh\n([^`]*git\+URL[^`]*)/m.exec(readText("docs/operate/compatibility.md"))!;
  await project.run("sh", "-ec", commands!.replace("git+URL#COMMIT", `'${url}'`));
}
