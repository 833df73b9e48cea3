/** Pages follow the store, and nothing moves under the pointer. `ECHOMQ_SCREENSHOTS` names a folder for pictures. */

import { describe, expect, it } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { eventually, openMailSite } from "./mail-site.ts";
import { useBrowser } from "./site.ts";

describe.skipIf(whyNoChromium())(withReason("the dashboard's live pages", whyNoChromium()), () => {
  const newPage = useBrowser();
  const setup = async () => await openMailSite(await newPage());

  it.each(["hover", "focus"] as const)("keeps rows in their places during a %s, with fresh values", async (hold) => {
    const { page, queue, open, see, stage } = await setup();
    const add = (lane: string, length: number) =>
      queue.addBulk(Array.from({ length }, () => ({ name: "send", data: {}, opts: { lane } })));
    await add("acme", 3);
    await add("bolt", 2);
    const gone = await queue.add("send", {}, { lane: "cork" });
    await open("lanes");
    const lanes = () => page.locator("tbody [data-row]").allTextContents();
    await eventually(lanes).toEqual(["acme", "bolt", "cork"]);
    await page.getByRole("button", { name: "Pause lane" }).first()[hold]();

    await Promise.all([add("bolt", 75), add("dune", 90), gone.remove()]);

    await see("77");
    await page.locator("tr.left").waitFor();
    await eventually(lanes).toEqual(["acme", "bolt", "cork", "dune"]);
    expect(await page.locator("tr.left").getByRole("button").count()).toBe(0);
    if (hold === "hover") await page.mouse.down().then(() => page.mouse.up());
    else await page.keyboard.press("Enter");
    await eventually(() => page.locator(".toast").innerText()).toMatch(/^Lane acme · Queue mail\nThe lane was paused/);
    expect((await queue.lane("acme").status()).isPaused).toBe(true);
    if (hold === "focus") await stage("held-rows", "The list has changed.");
    await page.getByRole("heading", { name: "mail" }).click();
    await eventually(lanes).toEqual(["dune", "bolt", "acme"]);
  });

  it("keeps the rows below a scheduler in place when its row shrinks, and names it in a confirmation", async () => {
    const { page, queue, open, see, modal, submit, stage } = await setup();
    await queue.upsertJobScheduler("digest", { every: "1h" });
    await queue.upsertJobScheduler("report", { every: "2h", offset: "90m" });
    await open("schedulers");
    const [first, second] = [page.locator("tbody tr").first(), page.locator("tbody tr").last()];
    const place = async () => ({
      id: await second.locator("strong").first().innerText(),
      ...(await second.boundingBox()),
    });
    const { id, y } = await place();

    await first.getByRole("button", { name: "Pause scheduler" }).click();

    await see("Resume scheduler");
    expect(await place()).toMatchObject({ id, y });
    await second.getByRole("button", { name: "Remove" }).click();
    await modal.getByText(`Scheduler ${id} · Queue mail`).waitFor();
    await stage("named-confirmation");
    await submit("Remove scheduler");
    expect(await page.locator(".toast").innerText()).toBe(`Scheduler ${id} · Queue mail\nThe scheduler was removed.`);
  });
});
