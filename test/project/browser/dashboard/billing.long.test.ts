/** The billing example says why a customer got no invoice in March, in SQL and in a browser. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { readText, root } from "../../tidy/repository.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { stagesOf, useBrowser } from "./site.ts";

const PROGRAM = "examples/billing/no-invoice.mjs";

/** Runs the example until it prints its link. */
async function start() {
  const child = spawn(process.execPath, [PROGRAM], { cwd: root, stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    const url = /http:\S+/.exec(line)?.[0];
    if (url !== undefined) return { child, lines, url };
    lines.push(line);
  }
  throw new Error(`The example has printed no link:\n${lines.join("\n")}`);
}

it("answers with the recipe's query and the recipe's row, and stops at Enter", async () => {
  const { child, lines } = await start();
  const recipe = readText("docs/recipes/billing.md");
  const [, query = "no query"] = /^```sql\n(.*?)\n```$/ms.exec(recipe) ?? [];
  expect(readText(PROGRAM)).toContain(query.replaceAll(/^/gm, "  "));
  const rows = lines.map((line) => [...line.matchAll(/'(.*?)'/g)].map(([, cell]) => cell)).filter((row) => row.length);
  const answer = ['"no invoice: the plan is free"', "plan", '{"name":"free","cents":0}'];
  expect(rows).toEqual([["2027-03-15 08:00:00.000", "completed", ...answer]]);
  expect(recipe.replaceAll("`", "")).toContain(`| ${rows[0]!.join(" | ")} |`);
  child.stdin.write("\n");
  expect(await once(child, "exit")).toEqual([0, null]);
});

describe.skipIf(whyNoChromium())(withReason("the billing example's link", whyNoChromium()), () => {
  const newPage = useBrowser();

  it("leads to the one job of that March, which has left memory", async () => {
    const [{ url }, page] = await Promise.all([start(), newPage()]);
    const stage = stagesOf(page);
    await page.goto(url);
    await stage("billing-search", "Finished jobs in history");
    // A click fails if the locator matches more than one job.
    await page.locator("tbody a[data-row]").click();
    await stage("billing-job", "and has left memory", '"no invoice: the plan is free"');
    await page.getByRole("treeitem", { name: /plan/ }).click();
    await page.getByRole("region", { name: "Selected step" }).getByText('"free"').waitFor();
  });
});
