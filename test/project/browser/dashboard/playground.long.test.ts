import { createDashboard } from "echomq/dashboard";
import { describe, expect, it, onTestFinished } from "vitest";
import { slot } from "../../../../src/protocol/slot.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { behindProxy, controls, expectAccessible, serve, useBrowser } from "./site.ts";

async function served() {
  const dashboard = createDashboard({ connection: "memory:", authorize: () => true });
  onTestFinished(() => dashboard.close());
  return `${await behindProxy(await serve(dashboard.node))}/playground`;
}

describe.skipIf(whyNoChromium())(withReason("the playground", whyNoChromium()), () => {
  const newPage = useBrowser();

  it.each(["served", "static"])("builds keys and follows a job (%s)", async (kind) => {
    const page = await newPage();
    const { see, press } = controls(page);
    await page.goto(
      kind === "served" ? await served() : new URL("../../../../dist/playground/index.html", import.meta.url).href,
    );
    for (const [preset, key, client, server] of [
      ["Empty name", "emq:{}:pending", "accepted", "rejected"],
      ["a}b", "emq:{a}b}:pending", "rejected", "rejected"],
      ["With a colon", "emq:{eu:orders}:pending", "accepted", "accepted"],
      ["ID without JOB", "emq:{orders}:job:USR0Nb1VTbfnu4", "accepted", "rejected"],
      ["Job key", "emq:{orders}:job:JOB0Nb1VTbfnu4", "accepted", "accepted"],
    ] as const) {
      await press(preset);
      for (const text of [key, String(slot(key)), `Client check: ${client}`, `Server check: ${server}`])
        await see(text);
    }
    await page.locator(".segment", { hasText: "{orders}" }).click();
    await see("in braces is the hash tag");
    await press("Enqueue");
    await page.locator("output", { hasText: '{"order":1042}' }).waitFor();
    expect(await page.locator(".card .card", { hasText: "hash" }).first().locator("dt").allTextContents()).toEqual([
      "state",
      "attempts",
      "payload",
    ]);
    await press("attempts");
    await see('Starts as "0"');
    await press("data");
    await page.locator("output", { hasText: "(nil)" }).waitFor();
    if (kind === "served") await expectAccessible(page);
    for (const [step, reply] of Object.entries({
      Claim: "token 1",
      Retry: "scheduled",
      Promote: "ok",
      "Claim again": "token 2",
      "Use a stale token": "stale",
    })) {
      await press(step);
      await see(`returned ${reply}`);
    }
    expect(await page.locator("mark").count()).toBe(0);
    await press("Complete");
    await page.locator("del", { hasText: ":job:" }).waitFor();
    await press("Start over");
    await see("No keys yet");
  });
});
