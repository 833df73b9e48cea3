/** The README's examples run unmodified as plain JavaScript modules in the project folder. */

import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { readText, root } from "../tidy/repository.ts";

const examples = [...readText("README.md").matchAll(/^```js\n([\s\S]*?)^```$/gm)].map(([, code]) => code!);

it.each(examples)("README example %# prints its result and exits", { timeout: 60_000 }, (input) => {
  const stdout = [...input.matchAll(/\/\/ → (.*\n)/g)].map(([, line]) => line).join("");
  const result = spawnSync(process.execPath, ["--input-type=module"], {
    input,
    cwd: root,
    encoding: "utf8",
    timeout: 50_000,
  });
  expect(result).toMatchObject({ status: 0, stderr: "", stdout });
});
