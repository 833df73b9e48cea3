/** `echomq file` finds damage, and removes data only with consent. */

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { run, runJson } from "../run.ts";

it("reports a damaged record, and truncates the store there once that is confirmed", { tags: "slow" }, async () => {
  const folder = tempFolder();
  const [check, repair] = [
    ["file", "check", folder],
    ["file", "repair", folder],
  ];
  expect(await runJson(check)).toMatchObject({ code: 1, json: { error: { code: "no_store" } } });
  const queue = new Queue("mail", { connection: `file:${folder}` });
  for (const name of ["first", "second", "third"]) await queue.add(name, {});
  await queue.close();
  expect(await run(check)).toMatchObject({ code: 0, out: expect.stringMatching(/^whole: /) });
  expect(await runJson(repair)).toMatchObject({ code: 0, json: { outcome: "whole", kept: [] } });

  for (const file of readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile())) {
    const path = join(folder, file.name);
    writeFileSync(path, readFileSync(path, "latin1").replace("second", "broken"), "latin1");
  }
  expect(await run(repair)).toMatchObject({ code: 2, err: expect.stringContaining("--yes") });
  const preview = expect.stringContaining("intact later records that a repair removes");
  expect(await run(repair, { answer: "no" })).toMatchObject({ code: 1, out: preview });
  expect(await runJson(check)).toMatchObject({ code: 1, json: { break: { isDamage: true } } });
  const json = { outcome: "repaired", kept: [expect.stringContaining(".cut")] };
  expect(await runJson([...repair, "--yes"])).toMatchObject({ code: 0, json });
  await using repaired = new Queue("mail", { connection: `file:${folder}` });
  expect(await repaired.getJobs(["pending"])).toMatchObject([{ name: "first" }]);
});
