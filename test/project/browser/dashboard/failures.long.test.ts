/** Retrying the group of an outage leaves the declined cards alone. */

import { describe, expect, it } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { enter } from "./place.ts";
import { controls, useBrowser } from "./site.ts";

describe.skipIf(whyNoChromium())(withReason("groups of failures", whyNoChromium()), () => {
  const newPage = useBrowser();

  it("a group's dialog has the count of its row and its real messages, and reaches no other error", async () => {
    const { world, page, openDashboard, stage } = await enter({ name: "embedded", newPage });
    const queue = world.queue("pay");
    const charged: unknown[] = [];
    let isDown = true;
    world.worker("pay", ({ name, data }) => {
      if (isDown) throw new Error(`Charge for order ${String(data)} failed: {"code":"${name}"}`);
      charged.push(name);
    });
    for (let order = 1000; order < 1012; order++)
      await queue.add(order % 3 === 0 ? "card_declined" : "unavailable", order, { attempts: 1, jobId: `o${order}` });
    await world.drain();
    await queue.cancel("o1000");
    isDown = false;

    await page.goto(`${await openDashboard({})}/#/failures`);
    await stage("failures", "11 jobs");
    expect(await page.locator(".tally b").allTextContents()).toEqual(["7", "4"]);
    await controls(page).press("Retry group");
    await stage("failures-group", "Retry 7 jobs?", "Charge for order 10", "And 2 jobs whose errors differ");
    await controls(page).submit("Retry 7 jobs");
    await world.drain();
    expect(charged).toEqual(Array.from({ length: 7 }, () => "unavailable"));
  });
});
