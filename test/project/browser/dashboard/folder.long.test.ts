/** `echomq dashboard` beside an application that has its folder open. */

import { describe, expect, it } from "vitest";
import { startCommand, startProgram } from "../../../servers/crash/folder-processes.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { controls, useBrowser } from "./site.ts";

const whyNot = whyNoChromium();

const SHOP = `const worker = new Worker("orders", async (job, { step }) => {
    await step.run("charge", () => console.log("charged"));
    const { parcel } = await step.run("ship", () => Promise.reject(new Error("The carrier rejects the address")));
    await step.run("mail", () => console.log("mailed", parcel));
  }, { connection, attempts: 1, workflows: { order: { ifExhausted: "block" } } });
  worker.on("blocked", (job) => console.log("blocked", job.id));`;

describe.skipIf(whyNot)(withReason("the dashboard on a folder", whyNot), () => {
  const newPage = useBrowser();

  it("says that the disk is running out, and how to make room", async () => {
    const folder = tempFolder();
    const application = startProgram(
      folder,
      `const [{ default: fs }, { syncBuiltinESMExports }] = [await import("node:fs"), await import("node:module")];
      const disk = { blocks: 1, bsize: 1, bavail: 1e9 };
      fs.statfsSync = () => disk;
      syncBuiltinESMExports();
      const queue = new Queue("scans", { connection });
      for (let n = 0; n < 10; n++) await queue.add("read", "x".repeat(500_000));
      disk.bavail = 1_000_000;
      setInterval(() => {}, 1000);
      console.log("filled");`,
    );
    await application.prints(/filled/);
    const page = await newPage();
    await page.goto(await startCommand(folder, "dashboard", "--port", "0").prints(/http:\S+/));
    const { see } = controls(page);
    await see("The folder is running out of disk space");
    await see("free up space on the folder's disk");
    expect(await page.locator("body").textContent()).not.toMatch(/maxmemory|max-old-space|[Ll]ow memory/);
  });

  it("follows a restart of the application, and repairs its blocked order", async () => {
    const folder = tempFolder();
    const first = startProgram(
      folder,
      `${SHOP} await new Queue("orders", { connection }).add("order", "ada", { removeOnComplete: false });`,
    );
    const id = await first.prints(/(?<=^blocked )\w{14}/m);
    const url = await startCommand(folder, "dashboard", "--port", "0").prints(/http:\S+/);
    const page = await newPage();
    const { see, press, submit } = controls(page);
    await page.goto(`${url}#/job?queue=orders&id=${id}`);
    await see("The carrier rejects the address");

    await first.kill();
    await see("has ended, and no other has opened it");
    const second = startProgram(folder, SHOP);
    await page.getByText("unreachable").waitFor({ state: "hidden" });

    await page.getByRole("treeitem", { name: /ship/ }).click();
    await press("Complete step");
    await page.getByLabel("Result (JSON)").fill('{"parcel":"P7"}');
    await submit("Complete step");
    await second.prints(/mailed P7/);
    await see("Completed by");
    expect(second.text()).not.toMatch(/charged|is open in/);
  });
});
