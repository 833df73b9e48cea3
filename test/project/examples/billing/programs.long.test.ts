/** The example's two programs. */

import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { root } from "../../tidy/repository.ts";
import { type Edit, FOLDER, loadBilling } from "./billing-code.ts";

function run(file: string) {
  const options = { cwd: root, encoding: "utf8", timeout: 240_000 } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [`${FOLDER}/${file}`], options);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  return stdout.trimEnd().split("\n");
}

it("main.mjs prints each customer's months, and the campaign's progress", { timeout: 300_000 }, () => {
  expect(run("main.mjs")).toEqual([
    "ada 2027-01-31T08:00:00.000Z paid",
    "ada 2027-02-28T08:00:00.000Z paid",
    "ada 2027-03-31T07:00:00.000Z paid",
    "bob 2027-01-31T08:00:00.000Z no invoice: the plan is free",
    "bob 2027-02-28T08:00:00.000Z no invoice: the plan is free",
    "bob 2027-03-31T07:00:00.000Z no invoice: the plan is free",
    expect.stringMatching(/^eve 2027-01-31T08:.* Step "paid" waits/),
    expect.stringMatching(/^eve 2027-02-28T08:.* Step "paid" waits/),
    expect.stringMatching(/^eve 2027-03-31T07:.* Step "before-reminder" waits .* until 2027-04-05T07/),
    "Friday: 20 of 100 sent",
    "Saturday: 20 of 100 sent",
    "Sunday: 20 of 100 sent",
    "Monday: 40 of 100 sent",
    "60 cancelled",
  ]);
});

it("check.mjs finds no fault", { timeout: 300_000 }, () => {
  expect(run("check.mjs")).toEqual(["No fault found"]);
});

it.each<[string, Edit]>([
  ["a provider that ignores the invoice's ID", ["if (!this.invoices.has(id))", "if (this.invoices.has(id)) id += 2;"]],
  ["a reminder without a key", ["mailer.send(key,", "mailer.send(Symbol(),"]],
])("check.mjs finds %s", { timeout: 300_000 }, async (_, edit) => {
  await expect(loadBilling(edit, "check.mjs")).rejects.toMatchObject({ code: "fault_found" });
});
