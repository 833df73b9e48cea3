/** The newest npm, which `npm run test:newest` puts on the `PATH`. The release test runs on it too. */

import { join } from "node:path";
import { expect, it } from "vitest";
import { ConsumerProject } from "../../project/package/consumer-project.ts";
import { gitUrl, installFromGit } from "../../project/package/git-install.ts";
import { root } from "../../project/tidy/repository.ts";
import { useServer } from "../../support/server/use-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";

const server = useServer({ tcp: true });
const emptyProject = () => new ConsumerProject(tempFolder(), { url: server().url });

it("installs from a git URL", async () => {
  const project = emptyProject();
  await installFromGit(project, await gitUrl(project, tempFolder()));
  expect(await project.json(process.execPath, "app.cjs")).toEqual([42, 42, 42]);
});

it("packs a well-formed package", async () => {
  expect(await emptyProject().run(process.execPath, join(root, "tools/test/package.mjs"))).toBe("");
});
