/** The files of docs/recipes/agent.md run as they are printed, with the built package. */

import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { tempFolder } from "../../../support/temp-folder.ts";
import { readText } from "../../tidy/repository.ts";
import { builtUrl } from "../samples.ts";

const FILES = [...readText("docs/recipes/agent.md").matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```$/gms)].map(
  ([, name = "", code = ""]) => ({ name, code }),
);

/** Saves the recipe's files, each after `edit`, and returns what one of them prints. */
async function outputOf(main: string, edit = (code: string) => code) {
  const folder = tempFolder();
  for (const { name, code } of FILES) {
    writeFileSync(join(folder, name), edit(code).replaceAll(/(?<= from ")echomq[^"]*/g, builtUrl));
  }
  const env = { ...process.env, ECHOMQ_URL: "memory:", NODE_OPTIONS: "" };
  return await promisify(execFile)(process.execPath, [main], { cwd: folder, env, timeout: 100_000 });
}

it.each(["main.mjs", "check.mjs"])("%s prints the documented output", { timeout: 120_000 }, async (main) => {
  const [, line] = /\/\/ → (.*)/.exec(FILES.find(({ name }) => name === main)!.code)!;
  expect(await outputOf(main)).toEqual({ stdout: `${line}\n`, stderr: "" });
});

it("the check finds a refund without its idempotency key", { timeout: 120_000 }, async () => {
  const withoutKey = (code: string) => code.replace("reply.refund, key)", "reply.refund)");
  await expect(outputOf("check.mjs", withoutKey)).rejects.toThrow(/The scenario fails after: .*shop\.refund/);
});
