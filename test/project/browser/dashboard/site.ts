/** Opens a dashboard in Chromium. Any page error or CSP violation fails the test. */

import { once } from "node:events";
import { createServer, type RequestListener, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import axe from "axe-core";
import { type Browser, chromium, type Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { findChromium } from "../find-chromium.ts";

export async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Strips a prefix and rewrites Host, like a default nginx. The returned URL has no trailing slash. */
export async function behindProxy(target: string): Promise<string> {
  const prefix = "/ops/queues";
  const origin = await serve((incoming, outgoing) => {
    if (!incoming.url!.startsWith(prefix)) return void outgoing.writeHead(404).end();
    const headers = { ...incoming.headers, host: new URL(target).host };
    const upstream = request(
      target + incoming.url!.slice(prefix.length),
      { method: incoming.method, headers },
      (reply) => reply.pipe(outgoing.writeHead(reply.statusCode!, reply.headers)),
    );
    incoming.pipe(upstream).on("error", () => outgoing.destroy());
  });
  return origin + prefix;
}

/** Replaces the reply by a gateway's timeout, once the dashboard has done its work. */
export function loseReply(response: ServerResponse): void {
  const writeHead = response.writeHead.bind(response);
  const end = response.end.bind(response);
  Object.assign(response, { writeHead: () => response, write: () => true, end: () => writeHead(504) && end() });
}

/** The hash of `body {}`, which Playwright adds for a screenshot in Firefox. */
const SCREENSHOT_STYLE = "sha256-YjaKGiklmzC6wjXA513HAMmzus8VE61XCOT+SmwNZWA=";

const launchChromium = () => chromium.launch({ executablePath: findChromium()! });

export function useBrowser(launch = launchChromium): () => Promise<Page> {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launch();
  });
  afterAll(() => browser?.close());
  return async () => {
    const page = await browser.newPage({ reducedMotion: "reduce" });
    const problems: string[] = [];
    page.on("pageerror", ({ message }) => message.includes(SCREENSHOT_STYLE) || problems.push(message));
    page.on("console", (message) => /Content Security|Trusted/.test(message.text()) && problems.push(message.text()));
    page.on(
      "request",
      (sent) => /^(?:http:\/\/127\.0\.0\.1:|file:|data:)/.test(sent.url()) || problems.push(sent.url()),
    );
    onTestFinished(async () => {
      await page.close();
      expect(problems).toEqual([]);
    });
    return page;
  };
}

export function controls(page: Page) {
  const see = (text: string | RegExp) => page.getByText(text).filter({ visible: true }).first().waitFor();
  const press = (name: string) => page.getByRole("button", { name, exact: true }).first().click();
  const modal = page.getByRole("dialog");
  async function submit(name: string, fields: Record<string, string> = {}) {
    for (const [field, value] of Object.entries(fields)) await modal.locator(`[name=${field}]`).fill(value);
    await modal.getByRole("button", { name, exact: true }).click();
    await modal.waitFor({ state: "detached" });
  }
  return { see, press, submit };
}

/** The rows of the run view, by their labels. */
export function runControls(page: Page) {
  return {
    row: (label: string) =>
      page.getByRole("treeitem").filter({ has: page.locator(".run-label").getByText(label, { exact: true }) }),
    labels: () => page.locator(".run-label").allTextContents(),
    selected: () => page.locator("[aria-selected=true] .run-label").textContent(),
  };
}

type Screen = readonly [theme: "dark" | "light", width: number];

const SCREENS: readonly Screen[] = [
  ["dark", 390],
  ["light", 1280],
];

async function showAs(page: Page, [theme, width]: Screen): Promise<void> {
  await page.setViewportSize({ width, height: 800 });
  await page.evaluate(`document.documentElement.dataset.theme = "${theme}"`);
}

/** Runs axe on each screen, where the page must not overflow. */
export async function expectAccessible(page: Page, screens = SCREENS): Promise<void> {
  if (await page.evaluate("!window.axe")) await page.evaluate(axe.source);
  for (const [theme, width] of screens) {
    await showAs(page, [theme, width]);
    const violations = await page.evaluate<axe.Result[]>(
      "axe.run({ resultTypes: ['violations'] }).then((all) => all.violations)",
    );
    expect
      .soft(
        violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`),
        page.url(),
      )
      .toEqual([]);
    // Firefox's vertical scroll bar takes up a part of the width.
    const withScrollBar = "(({ scrollWidth, clientWidth }) => scrollWidth + innerWidth - clientWidth)";
    expect.soft(await page.evaluate(`${withScrollBar}(document.documentElement)`), page.url()).toBe(width);
  }
}

/** Returns a function that waits for some texts, checks accessibility and takes pictures for `ECHOMQ_SCREENSHOTS`. */
export function stagesOf(page: Page) {
  return async (name: string, ...texts: string[]) => {
    for (const text of texts) await controls(page).see(text);
    await expectAccessible(page);
    const folder = process.env["ECHOMQ_SCREENSHOTS"];
    if (folder === undefined) return;
    for (const screen of SCREENS) {
      await showAs(page, screen);
      await page.screenshot({ path: `${folder}/${name}-${screen[0]}.png`, fullPage: true });
    }
  };
}
