/** Which Zod schemas survive a check that rejects. That depends on Zod's internals, so `test:newest` runs it too. */

import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";
import { installPackages } from "../../support/install-packages.ts";

const cwd = fileURLToPath(new URL("packages", import.meta.url));
const run = (...args: string[]) => promisify(execFile)(process.execPath, ["rejecting-check.mjs", ...args], { cwd });

beforeAll(() => installPackages(cwd), 300_000);

it.each([
  ["ordinary", "plain"],
  ["ordinary", "async"],
  ["zod/compile", "async"],
  ["z.compile", "async"],
])("the process survives in a schema that is %s, with a function that is %s", async (form, kind) => {
  expect((await run(form, kind)).stdout).toMatch(/^survived: .*The database is down/);
});

// docs/guide/changing-a-definition.md names this version.
it("a plain function under z.compile ends the process only before Zod 4.7", async () => {
  const { version } = JSON.parse(readFileSync(join(cwd, "node_modules/zod/package.json"), "utf8")) as {
    version: string;
  };
  const isFixed = version.localeCompare("4.7", "en", { numeric: true }) >= 0;
  const ending = await run("z.compile", "plain").catch((error: unknown) => error);
  const reason = expect.stringContaining("The database is down");
  expect(ending).toMatchObject(isFixed ? { stdout: reason, stderr: "" } : { code: 1, stdout: "", stderr: reason });
});
