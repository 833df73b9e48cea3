/** The recipes that need outside tools, run as they are printed. */

import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { codeOf } from "../../project/docs/faults/run-sample.ts";
import { root } from "../../project/tidy/repository.ts";
import { installPackages } from "../../support/install-packages.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { installFrameworks } from "./frameworks.ts";
import { startProgram } from "./start-program.ts";

const NESTJS = codeOf("docs/recipes/web-frameworks.md", "NestFactory");
const DEV_LOOP = codeOf("docs/guide/workers.md", "rendering in blue");

function saveRecipe(code: string, nodeArguments: readonly string[], nest = installFrameworks()) {
  const folder = tempFolder();
  const save = (text: string) => writeFileSync(join(folder, "main.mts"), text);
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(root, join(folder, "node_modules/echomq"));
  for (const [one, from] of Object.entries({ "@nestjs": nest, "reflect-metadata": nest, tsx: installFrameworks() }))
    symlinkSync(join(from, "node_modules", one), join(folder, "node_modules", one));
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions: { experimentalDecorators: true } }));
  save(code);
  const start = () =>
    startProgram([process.execPath, ...nodeArguments, "main.mts"], { ECHOMQ_URL: "file:.echomq" }, folder);
  return { save, start };
}

describe("recipes", { timeout: 240_000 }, () => {
  it.for([
    { version: 11, packages: "nestjs-11" },
    { version: 12, packages: "frameworks" },
  ])("NestJS $version finishes a running job before it closes the job's service", async ({ packages }) => {
    const nest = join(import.meta.dirname, packages);
    installPackages(nest);
    const { prints, stop } = saveRecipe(NESTJS, ["--import", "tsx"], nest).start();
    await prints(/sending to ada@example.com\n/);
    expect([await stop("SIGTERM"), await prints(/.*/s)]).toEqual([0, "sent\nmailer closed\n"]);
  });

  it("tsx watch continues a job with the saved code, without waiting for its lease", async () => {
    const { save, start } = saveRecipe(DEV_LOOP, ["node_modules/tsx/dist/cli.mjs", "watch"]);
    const { prints } = start();
    await prints(/loaded\nrendering in blue.*/);
    save(DEV_LOOP.replace("blue", "green"));
    expect(await prints(/loaded|rendering in green.*/)).toBe("rendering in green, after 0 crashes");
  });

  // With the default options, the first two kills alone would cost more than this test's time.
  it("the dev loop's options for Windows continue a job after every kill", { timeout: 120_000 }, async () => {
    const { save, start } = saveRecipe(DEV_LOOP, ["--import", "tsx"]);
    save(DEV_LOOP.replace('"win32"', "process.platform"));
    for (let crashes = 0; crashes <= 3; crashes++) {
      const { prints, stop } = start();
      expect(await prints(/rendering.*\n/)).toBe(`rendering in blue, after ${crashes} crashes\n`);
      await stop("SIGKILL");
    }
  });
});
