/** The assistant example in Chromium: `EventSource` across a killed web server, a killed worker and a reload. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { startServer } from "../server/start-server.ts";
import { withReason } from "../support/skip-reason.ts";
import { controls, useBrowser } from "./dashboard/site.ts";
import { whyNoChromium } from "./find-chromium.ts";

/** Long enough that the first step is still writing when a process is killed. */
const QUESTION = `<img src=x onerror=alert(1)> ${Array.from({ length: 60 }, (_, at) => at).join(" ")}`;

const ANSWER = `You asked: ${QUESTION}
I am sorry to hear that. Let me look up your latest order.
It is a lamp for 49 euros. A refund needs a colleague's approval.
`;

function start(file: string, env: Record<string, string>) {
  const path = fileURLToPath(new URL(`../../examples/assistant/${file}`, import.meta.url));
  const child = spawn(process.execPath, [path], { env, stdio: ["ignore", "pipe", "inherit"] });
  const exit = once(child, "exit");
  const kill = async () => {
    child.kill("SIGKILL");
    await exit;
  };
  onTestFinished(kill);
  return { child, kill };
}

async function startWeb(env: Record<string, string>) {
  const web = start("server.mjs", env);
  const [line] = (await once(web.child.stdout, "data")) as [Buffer];
  return { ...web, url: new URL(String(line).replace("Open ", "")) };
}

describe.skipIf(whyNoChromium())(withReason("the assistant example", whyNoChromium()), { timeout: 180_000 }, () => {
  const newPage = useBrowser();

  it("shows each word once, whichever process dies", async () => {
    const server = await startServer({ tcp: true });
    onTestFinished(() => server.stop());
    const env = { ECHOMQ_URL: server.url };
    const [web, page] = await Promise.all([startWeb({ ...env, PORT: "0" }), newPage()]);
    const { press, see } = controls(page);
    const answer = () => page.locator("#answer").textContent();
    page.setDefaultTimeout(60_000);
    await page.goto(web.url.href);
    await page.getByLabel("Question").fill(QUESTION);
    await press("Ask");

    const worker = start("worker.mjs", env);
    await see(/You asked: <img/);
    await Promise.all([worker.kill(), web.kill()]);
    start("worker.mjs", env);
    const secondWeb = await startWeb({ ...env, PORT: web.url.port });
    await see("Approve");
    await expect.poll(answer, { timeout: 60_000 }).toBe(ANSWER);

    await page.reload();
    await expect.poll(answer, { timeout: 60_000 }).toBe(ANSWER);
    // No reset follows this time, so a repeat would stay on the page.
    await secondWeb.kill();
    await startWeb({ ...env, PORT: web.url.port });
    await press("Approve");
    await see(/^completed$/);
    expect([await answer(), await page.locator("img").count()]).toEqual([`${ANSWER}The refund is on its way.`, 0]);

    await page.context().clearCookies();
    await page.reload();
    await see("gone");
    expect(await answer()).toBe("");
  });
});
