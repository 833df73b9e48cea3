/** Which Zod schemas survive a check that rejects. That depends on Zod's internals, so `test:newest` runs it too. */

import { execFile } from "node:child_process";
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

it("a plain function under z.compile still ends the process, as docs/reference/queues/definition-changes.md says", async () => {
  await expect(run("z.compile", "plain")).rejects.toMatchObject({
    code: 1,
    stdout: "",
    stderr: expect.stringContaining("The database is down"),
  });
});
