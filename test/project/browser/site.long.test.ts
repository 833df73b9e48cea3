/** The documentation site, as `npm run docs` serves it, in a Chromium that can reach nothing else. */

import { spawn } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Browser, chromium, type Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../support/skip-reason.ts";
import { readText, root, trackedFiles } from "../tidy/repository.ts";
import { findChromium, whyNoChromium } from "./find-chromium.ts";

const why = whyNoChromium();
const manual = trackedFiles().filter((path) => /^docs\/(?!internals).*\.md$/.test(path));

/** What users type, and the start of the address that has the answer. */
const QUESTIONS = [
  ["job stuck in waiting", "guide/troubleshooting.html#job-stuck-in-waiting"],
  ["process jobs one at a time per user", "guide/troubleshooting.html#process-jobs-one-at-a-time"],
  ["missing lock for job", "guide/troubleshooting.html#missing-lock"],
  ["retry all failed jobs", "guide/troubleshooting.html#retry-all"],
  ["clear all jobs in queue", "guide/troubleshooting.html#clear-all"],
  ["how do I run a job every day at 9am", "guide/troubleshooting.html#how-do-i-run"],
  ["max step output size", "guide/troubleshooting.html#max-payload"],
  ["docker compose", "start/getting-started.html#start-valkey"],
  ["job stalled more than allowable limit", "guide/troubleshooting.html#missing-lock"],
  ["maxRetriesPerRequest must be null", "guide/troubleshooting.html#maxretriesperrequest"],
  ["OOM command not allowed when used memory > 'maxmemory'", "guide/troubleshooting.html#oom"],
  ["connect ECONNREFUSED 127.0.0.1:6379", "guide/troubleshooting.html#connect-econnrefused"],
  ["why does my job run twice", "guide/troubleshooting.html#job-runs-twice"],
  ["script never exits", "guide/troubleshooting.html#process-or-script"],
  ["getJob returns undefined", "guide/troubleshooting.html#completed-job-not-found"],
  ["rate limit per tenant", "guide/lanes.html"],
  ["cancel a running job", "guide/managing-queues.html"],
  ["dead letter queue", "guide/retries-and-timeouts.html#dead-jobs"],
  ["wait for human approval", "guide/workflow-messages.html"],
  ["saga compensation", "guide/undo.html"],
] as const;

describe.skipIf(why !== undefined)(withReason("the site", why), () => {
  let browser: Browser;
  let processGroup: number | undefined;
  let home = "";

  beforeAll(async () => {
    const env = { ...process.env, NO_COLOR: "1", NODE_ENV: undefined, npm_config_update_notifier: "false" };
    const args = ["run", "docs", "--", "--base", "/manual/"];
    const child = spawn("npm", args, { cwd: root, env, detached: true, stdio: ["pipe", "pipe", "inherit"] });
    processGroup = child.pid;
    for await (const line of createInterface(child.stdout)) {
      home = /http:\/\/127\.0\.0\.1:\S+/.exec(line)?.[0] ?? "";
      if (home !== "") break;
    }
    expect(home, "the site's address").not.toBe("");
    browser = await chromium.launch({ executablePath: findChromium() ?? "chromium" });
  }, 1_200_000);

  afterAll(async () => {
    await browser?.close();
    if (processGroup !== undefined) process.kill(-processGroup);
  });

  async function open(path: string, width = 1280): Promise<Page> {
    const page = await browser.newPage({ viewport: { width, height: 800 } });
    const faults: string[] = [];
    page.setDefaultTimeout(120_000);
    page.on("pageerror", (error) => faults.push(String(error)));
    await page.route(
      (url) => !url.href.startsWith(home),
      (route) => {
        faults.push(`requested ${route.request().url()}`);
        return route.abort();
      },
    );
    onTestFinished(async () => {
      await page.close();
      expect(faults).toEqual([]);
    });
    await page.goto(home + path.replace(/\.md$/, ".html"));
    await page.waitForFunction("document.querySelector('#app').__vue_app__ !== undefined");
    return page;
  }

  it("finds a guide by searching", async () => {
    const page = await open("");
    await page.getByRole("button", { name: "Search" }).click();
    await page.getByRole("searchbox").fill("daylight saving");
    await page.locator("a.result").first().click();
    await page.getByRole("heading", { name: "Cron jobs", level: 1 }).waitFor();
    expect(page.url()).toBe(`${home}docs/guide/cron-jobs.html#daylight-saving-time`);
  });

  it.each([
    ["middleware", "docs/guide/definitions.html"],
    ["waitForEvent", "docs/start/from-workflow-engines.html"],
  ])("finds %s", async (word, path) => {
    const page = await open("");
    await page.getByRole("button", { name: "Search" }).click();
    await page.getByRole("searchbox").fill(word);
    await page.locator("a.result").first().waitFor();
    expect(await page.locator(`a.result[href*="${path}"]`).count()).toBeGreaterThan(0);
  });

  it("has the answer to each ordinary question among the first three results", async () => {
    const page = await open("");
    await page.getByRole("button", { name: "Search" }).click();
    const missed: string[] = [];
    for (const [question, answer] of QUESTIONS) {
      await page.getByRole("searchbox").fill("");
      await page.locator("a.result").first().waitFor({ state: "detached" });
      await page.getByRole("searchbox").fill(question);
      await page.locator("a.result").first().waitFor();
      const links = await page.evaluate<string[]>(`[...document.querySelectorAll("a.result")].map((a) => a.href)`);
      const first = links.slice(0, 3).map((link) => link.replace(`${home}docs/`, ""));
      if (!first.some((link) => link.startsWith(answer))) missed.push(`${question}: ${first.join(" ")}`);
    }
    expect(missed).toEqual([]);
  });

  it("clips no code at 1,440 pixels, and has room for 120 columns", async () => {
    const page = await open("docs/guide/steps.md", 1440);
    await page.getByRole("button", { name: "On this page" }).waitFor();
    const urls = ["index.md", ...manual].map((path) => home + path.replace("README", "index").replace(/md$/, "html"));
    // Putting each article into one open page is much faster than opening them all.
    const { samples, clipped, lineCount } = await page.evaluate<{ [name: string]: unknown }>(`(async () => {
      const article = document.querySelector(".vp-doc");
      const code = article.querySelector("pre code");
      code.textContent = "x".repeat(120);
      const lineCount = Math.round(code.clientHeight / parseFloat(getComputedStyle(code).lineHeight));
      const result = { samples: 0, clipped: [], lineCount };
      for (const url of ${JSON.stringify(urls)}) {
        const html = new DOMParser().parseFromString(await (await fetch(url)).text(), "text/html");
        article.innerHTML = html.querySelector(".vp-doc").innerHTML;
        for (const pre of article.querySelectorAll("pre")) {
          result.samples++;
          if (pre.scrollWidth > pre.clientWidth || pre.getBoundingClientRect().right > innerWidth)
            result.clipped.push(url);
        }
      }
      return result;
    })()`);
    expect(samples).toBeGreaterThan(200);
    expect({ clipped, lineCount }).toEqual({ clipped: [], lineCount: 1 });
  });

  it("has no link to a missing page or heading", async () => {
    const files = readdirSync(join(root, "tools/site/dist"), { recursive: true, encoding: "utf8" });
    const urls = files.filter((file) => file.endsWith(".html")).map((file) => home + file);
    const page = await open("");
    const pages = await page.evaluate<{ url: string; ids: string[]; links: string[] }[]>(`
      Promise.all(${JSON.stringify(urls)}.map(async (url) => {
        const html = new DOMParser().parseFromString(await (await fetch(url)).text(), "text/html");
        const all = (tag, name) => [...html.querySelectorAll(tag + "[" + name + "]")].map((e) => e.getAttribute(name));
        return { url, ids: all("*", "id"), links: all("a", "href").map((link) => new URL(link, url).href) };
      }))`);
    const targets = new Set(pages.flatMap(({ url, ids }) => [url, ...ids.map((id) => `${url}#${id}`)]));
    const { origin } = new URL(home);
    const isBroken = (link: string) =>
      link.startsWith(origin) && !targets.has(link.replace(/\/(?=#|$)/, "/index.html"));
    expect(pages.length).toBeGreaterThan(manual.length);
    expect(pages.flatMap(({ url, links }) => links.filter(isBroken).map((link) => `${url}: ${link}`))).toEqual([]);
  });

  it("starts llms.txt with the cheat sheet, lists every page there, and serves it as Markdown", async () => {
    const list = await (await fetch(`${home}llms.txt`)).text();
    expect(list).toMatch(/^# EchoMQ\n\n> .*\n\n## Cheat sheet\n[^#]*\| Instead of \|/);
    expect(manual.filter((path) => !list.includes(`(/manual/${path})`))).toEqual([]);
    expect(await (await fetch(`${home}docs/guide/workers.md`)).text()).toMatch(/^# Workers\n/);
  });

  const withDiagram = manual.filter((path) => path.includes("/guide/") && readText(path).includes("```mermaid"));

  it.each(withDiagram)("draws %s within a phone's width", async (path) => {
    const page = await open(path, 375);
    await page.locator(".diagram svg").first().waitFor();
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(375);
  });

  it("opens the sidebar on a phone", async () => {
    const page = await open("docs/guide/steps.md", 375);
    await page.getByRole("button", { name: "Menu" }).click();
    await page.locator("aside").getByRole("link", { name: "Undoing work" }).click();
    await page.getByRole("heading", { name: "Undoing work", level: 1 }).waitFor();
    expect(page.url()).toBe(`${home}docs/guide/undo.html`);
  });
});
