/** The guide's scenarios with a lock and with a request, run from their text and with the changes that it describes. */

import assert from "node:assert/strict";
import { expect, it } from "vitest";
import { defineQueue } from "../../../../../src/index.ts";
import { checkFaults } from "../../../../../src/integrations/testing/index.ts";
import { runInScope } from "../../../../project/docs/load-recipe.ts";
import { blocksOf } from "../../../../project/docs/page.ts";

const [lock, request] = blocksOf("docs/guide/fault-scenarios.md");

async function outputOf(code: string): Promise<unknown[]> {
  const lines: unknown[] = [];
  await runInScope(
    code,
    { assert, defineQueue, checkFaults, console: { log: (line: unknown) => lines.push(line) } },
    [],
  );
  return lines;
}

it("a lock passes if it expires, and otherwise the hint names virtual time", { tags: "slow" }, async () => {
  await outputOf(lock!.code);
  await expect(outputOf(lock!.code.replace("Date.now() + ms", "Infinity"))).rejects.toThrow(
    /Hint: Every retry throws.*does not expire on virtual time/,
  );
});

it("a delayed request finds the race, and passes with a conditional write", { tags: "slow" }, async () => {
  expect(await outputOf(request!.code)).toEqual(["slow at ship/db.write"]);
  const fixed = request!.code.replace("states.push(state)", '(states.at(-1) === "paid" && states.push(state))');
  expect(await outputOf(fixed)).toEqual([]);
});
