/** The guide's tests of a client that a handler imports, run from their text in Vitest and Jest. */

import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { readText, root } from "../../project/tidy/repository.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { installTestingPackages, JEST, outputOf, VITEST } from "./run-node.ts";

const SAMPLES = readText("docs/guide/checking-faults.md").matchAll(/^```js\n\/\/ (\S+)\n([\s\S]*?)^```$/gm);
const FILES = new Map([...SAMPLES].map(([, name, code]) => [name!, code!]));

/** The module that the page describes. */
const BILLING = `
import { defineQueue } from "echomq";
import { payments } from "./clients.js";

export const shop = defineQueue("shop", { jobs: { bill: {} } });
export const handlers = shop.handlers({ bill: (job) => payments.charge(30, job.id) });
`;

// For Jest, only the lines above the test differ.
const TEST = /^test\([\s\S]+/m.exec(FILES.get("billing.vitest.test.js")!)![0];
FILES.set(
  "billing.jest.test.js",
  `
jest.mock("./clients.js", () => ({ payments: {} }));

const { checkFaults } = require("echomq/testing");
const { handlers, shop } = require("./billing.js");
const { payments } = require("./clients.js");

${TEST}`,
);

beforeAll(installTestingPackages, 600_000);

function toCommonJs(code: string): string {
  return code
    .replaceAll(/^import (.*) from (.*);$/gm, "const $1 = require($2);")
    .replaceAll(/^export const (\w+)/gm, "const $1 = exports.$1");
}

const RUNNERS = {
  vitest: {
    type: "module",
    compile: (code: string) => code,
    args: (folder: string) => [VITEST, "run", "--root", folder],
  },
  jest: {
    type: "commonjs",
    compile: toCommonJs,
    args: (rootDir: string) => [...JEST, `--config=${JSON.stringify({ rootDir, transform: {} })}`],
  },
};

describe.for(["vitest", "jest"] as const)("the sample for %s", (runner) => {
  function run(handlers: string): Promise<string> {
    const { type, compile, args } = RUNNERS[runner];
    const folder = tempFolder();
    const test = `billing.${runner}.test.js`;
    mkdirSync(join(folder, "node_modules"));
    symlinkSync(root, join(folder, "node_modules/echomq"));
    symlinkSync(join(root, "node_modules/vitest"), join(folder, "node_modules/vitest"));
    writeFileSync(join(folder, "package.json"), JSON.stringify({ type }));
    writeFileSync(join(folder, "clients.js"), 'throw new Error("The real client was loaded");');
    writeFileSync(join(folder, "billing.js"), compile(handlers));
    writeFileSync(join(folder, test), FILES.get(test)!);
    return outputOf(args(folder));
  }

  it("passes", { timeout: 600_000 }, async () => {
    expect(await run(BILLING)).toMatch(/Tests:? +1 passed/);
  });

  it("fails without the idempotency key", { timeout: 600_000 }, async () => {
    const unkeyed = BILLING.replace("30, job.id", "30");
    await expect(run(unkeyed)).rejects.toThrow("The scenario fails after: lost-reply at bill/payments.charge");
  });
});
