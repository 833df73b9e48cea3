/** The demo's runs, in both themes on a desktop and a phone. `ECHOMQ_SCREENSHOTS` names a folder for pictures. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { beforeAll, describe, expect, it } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { controls, expectAccessible, runControls, useBrowser } from "./site.ts";

const CLI = fileURLToPath(new URL("../../../../dist/cli/main.js", import.meta.url));

const SCREENS = [
  ["dark", 390],
  ["light", 390],
  ["dark", 1440],
  ["light", 1440],
] as const;

describe.skipIf(whyNoChromium())(withReason("the demo's runs", whyNoChromium()), () => {
  const newPage = useBrowser();
  let url: string;
  beforeAll(async () => {
    const args = [CLI, "dashboard", "--demo", "--port", "0", "--json"];
    const child = spawn(process.execPath, args, { env: {}, stdio: ["ignore", "pipe", "inherit"] });
    ({ url } = JSON.parse(String(await once(child.stdout, "data"))) as { url: string });
    return () => void child.kill("SIGKILL");
  });

  async function open(jobId: string) {
    const page = await newPage();
    await page.setViewportSize({ width: 1440, height: 900 });
    await page.goto(`${url}#/job?queue=meetings&id=${jobId}`);
    const [{ see, press }, run] = [controls(page), runControls(page)];
    async function check(...texts: (string | RegExp)[]) {
      for (const text of texts) await see(text);
      const folder = process.env["ECHOMQ_SCREENSHOTS"];
      for (const screen of SCREENS) {
        await expectAccessible(page, [screen]);
        if (folder !== undefined)
          await page.screenshot({ path: `${folder}/${jobId}-${screen.join("-")}.png`, fullPage: true });
      }
    }
    return { ...run, page, see, press, check };
  }

  it("starts on a screen with its problems, its first queues and a link to a run", async () => {
    const page = await newPage();
    await page.setViewportSize({ width: 1400, height: 900 });
    await page.goto(url);
    const link = page.getByRole("link", { name: "Open the run, meetings" });
    for (const part of [link, page.locator("tbody tr").nth(1)]) {
      const { y, height } = (await part.boundingBox())!;
      expect(y + height).toBeLessThanOrEqual(900);
    }
    await link.click();
    await runControls(page).row("publish").waitFor();
  });

  it("shows a fan-out, a child, a long approval, the commit and an added job", async () => {
    const { page, row, press, see, check } = await open("all-hands");
    await row("encode").waitFor();
    await row("chunk-0…39").locator(".run-track").click();
    expect(await page.locator(".run-fact", { hasText: "Most at once" }).locator("b").textContent()).toBe("5");
    await row("chunk-7").click();
    await check("Waiting for transcriber", "waited 2d 3h for decision", "1 earlier failure");
    await row("publish").locator(".run-commit").waitFor();

    const width = async () => (await row("encode").locator(".run-bar").boundingBox())?.width ?? 0;
    const folded = await width();
    await press("Fold idle time");
    await expect.poll(width).toBeLessThan(5);
    await row("encode").click();
    await page.keyboard.press("z");
    await expect.poll(width).toBeGreaterThan(3 * folded);
    await press("Reset zoom");
    await press("Fold idle time");
    const ruler = (await page.locator(".run-ruler").boundingBox())!;
    await page.mouse.move(ruler.x + ruler.width / 2, ruler.y + 10);
    await page.mouse.down();
    await page.mouse.move(ruler.x + ruler.width - 2, ruler.y + 10);
    await page.mouse.up();
    await expect.poll(width).toBeGreaterThan(1.5 * folded);

    await row("approval").locator(".run-track").click();
    await see("Won by");
    await row("notify-team").click();
    await page.locator(".run-fact", { hasText: "Added to media" }).getByRole("link").click();
    await page.getByRole("heading", { name: "announce" }).waitFor();
  });

  it("sends a run compressed", async () => {
    const page = await newPage();
    const response = page.waitForResponse(/_api\/run\?/);
    await page.goto(`${url}#/job?queue=meetings&id=all-hands`);
    expect((await response).headers()["content-encoding"]).toBe("gzip");
  });

  it("opens a refunded run on the step that ended it", async () => {
    const { page, row, selected, check } = await open("board-meeting");
    await check("UnrecoverableError: The audio is corrupt", "It has run an undo, so it cannot continue");
    expect(await page.getByRole("button", { name: /^Retry/ }).allTextContents()).toEqual(["Retry from here"]);
    expect(await selected()).toBe("chunk-7");
    await row("charge").getByRole("img", { name: "Undone" }).waitFor();
    expect(await page.locator(".facts").textContent()).not.toMatch(/Attempts\d|Runs/);
  });

  it("opens a waiting run on its approval", async () => {
    const { page, selected, check } = await open("retrospective");
    await check("Waiting for decision", /waiting 2d 3h for decision/);
    expect(await selected()).toBe("decision");
    expect(await page.locator("main").textContent()).not.toContain("Scheduled");
  });

  it("opens a run that an outage blocks on the step that fails, and marks the operator's retry", async () => {
    const { page, selected, check } = await open("keynote");
    await check(/^Blocked$/, "Error: The CDN did not respond");
    expect(await selected()).toBe("publish");
    await page.getByRole("img", { name: /Retried by an operator/ }).waitFor();
  });

  it("groups an agent's steps by turn", async () => {
    const { labels, row, check } = await open("launch-date");
    await row("Turn 2").locator(".run-label").click();
    await check("4 turns");
    expect((await labels()).slice(2)).toEqual(["Turn 1", "Turn 2", "think-2", "read-2", "Turn 3", "Turn 4", "reply"]);
  });
});
