/** The Python clients of the latest release and of this checkout, installed side by side. */

import { join } from "node:path";
import { beforeAll } from "vitest";
import { suiteFolder } from "../../support/temp-folder.ts";
import { BUILD_MS_MAX, type Build, currentBuild, LATEST_RELEASE, releasedBuild, run } from "./release.ts";

/** Installs both for the enclosing file. `envOf` gives the environment in which `python` imports a build's client. */
export function usePythonClients() {
  const folder = suiteFolder();
  const python = join(folder, "bin/python");
  const targetOf = (build: Build) => join(folder, build.folder === currentBuild().folder ? "current" : "released");
  beforeAll(async () => {
    await run("python3", ["-m", "venv", folder]);
    for (const build of [await releasedBuild(LATEST_RELEASE), currentBuild()]) {
      const source = join(build.folder, "clients/python");
      await run(python, ["-m", "pip", "install", "--quiet", "--target", targetOf(build), source]);
    }
  }, BUILD_MS_MAX);
  const envOf = (build: Build, url: string) => ({ ...process.env, ECHOMQ_URL: url, PYTHONPATH: targetOf(build) });
  return { python, envOf };
}
