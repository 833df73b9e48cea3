/** The guide's advice on a lock, and its scenario with a request, with the changes that it describes. */

import assert from "node:assert/strict";
import { expect, it } from "vitest";
import { defineQueue } from "../../../../../src/index.ts";
import { checkFaults } from "../../../../../src/integrations/testing/index.ts";
import { runInScope } from "../../../../project/docs/load-recipe.ts";
import { blocksOf } from "../../../../project/docs/page.ts";

const request = blocksOf("docs/guide/checking-faults.md").find(({ code }) => code.includes("requests"));

/** The fake lock that the guide describes. */
const LOCK = `
const reports = defineQueue("reports", { jobs: { render: {} } });

await checkFaults(async (world, { service }) => {
  let lockedUntil = 0;
  const lock = service("lock", {
    async acquire(ms: number) {
      if (Date.now() < lockedUntil) return false;
      lockedUntil = Date.now() + ms;
      return true;
    },
    release: async () => void (lockedUntil = 0),
  });
  const files = service("files", new Set<string>());
  world.worker(reports, reports.handlers({
    async render() {
      if (!(await lock.acquire(30_000))) throw new Error("The report is locked");
      try {
        files.add("report.pdf");
      } finally {
        await lock.release();
      }
    },
  }));

  await world.queue(reports).add("render", {});
  await world.drain();
  assert.ok(files.has("report.pdf"));
});
`;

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
  await outputOf(LOCK);
  await expect(outputOf(LOCK.replace("Date.now() + ms", "Infinity"))).rejects.toThrow(
    /Hint: Every retry throws.*does not expire on virtual time/,
  );
});

it("a delayed request finds the race, and passes with a conditional write", { tags: "slow" }, async () => {
  expect(await outputOf(request!.code)).toEqual(["slow at ship/db.write"]);
  const fixed = request!.code.replace("states.push(state)", '(states.at(-1) === "paid" && states.push(state))');
  expect(await outputOf(fixed)).toEqual([]);
});
