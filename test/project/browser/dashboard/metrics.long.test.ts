/** A virtual day with an outage. The overview and the metrics must show what a ledger of every attempt says. */

import { createDashboard } from "echomq/dashboard";
import { createTestWorld } from "echomq/testing";
import type { Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { controls, serve, stagesOf, useBrowser } from "./site.ts";

const [MINUTE, HOUR] = [60_000, 3_600_000];
const MIDNIGHT = Date.parse("2030-03-01T00:00:00Z");
const OUTAGE = { from: MIDNIGHT + 21.5 * HOUR, to: MIDNIGHT + 22.25 * HOUR };
const ATTEMPTS = 4;

interface Entry {
  readonly name: string;
  readonly at: number;
  readonly outcome: "completed" | "retried" | "dead";
  readonly runMs: number;
  /** Only a first attempt has one. */
  readonly waitMs: number | undefined;
}

/** Jobs arrive early in every fifth minute, so that each is reported in the minute in which it has run. */
function shop() {
  const world = createTestWorld({ now: MIDNIGHT + 1000 });
  const { clock } = world;
  const queue = world.queue("billing");
  const ledger: Entry[] = [];
  const attempts = new Map<string, number>();
  async function run({ id, name, data }: { id: string; name: string; data: { addedAt: number; runMs: number } }) {
    const attempt = (attempts.get(id) ?? 0) + 1;
    attempts.set(id, attempt);
    const waitMs = attempt === 1 ? clock.now() - data.addedAt : undefined;
    const fails = name === "charge" && clock.now() >= OUTAGE.from && clock.now() < OUTAGE.to;
    const runMs = fails ? 50 : data.runMs;
    await new Promise<void>((resolve) => clock.after(runMs, resolve));
    const outcome = !fails ? "completed" : attempt < ATTEMPTS ? "retried" : "dead";
    ledger.push({ name, at: clock.now(), outcome, runMs, waitMs });
    if (fails) throw new Error("HTTP 503");
  }
  const options = { concurrency: 2, heartbeatInterval: "1m", lease: "10m", prefetch: 0 };
  world.worker("billing", run, options).on("failed", () => {});
  const opts = { attempts: ATTEMPTS, backoff: { type: "fixed", delay: "5m" } };
  async function addJobs(minute: number) {
    const charges = 3 + Math.round(3 * Math.sin((minute / 1440) * Math.PI));
    const names = [...Array.from({ length: charges }, () => "charge"), "receipt"];
    const dataOf = (at: number) => ({ addedAt: clock.now(), runMs: 100 + 100 * ((minute + at) % 7) });
    await queue.addBulk(names.map((name, at) => ({ name, data: dataOf(at), opts })));
  }
  let minute = 0;
  async function runUntil(end: number) {
    for (; MIDNIGHT + minute * MINUTE < end; minute++) {
      if (minute % 5 === 0) await addJobs(minute);
      await clock.advance(MINUTE);
    }
  }
  return { world, queue, ledger, runUntil };
}

function figuresOf(entries: readonly Entry[]) {
  const count = (...outcomes: string[]) => entries.filter(({ outcome }) => outcomes.includes(outcome)).length;
  return { Completed: count("completed"), "Failed attempts": count("retried", "dead"), Dead: count("dead") };
}

const p95 = (values: number[]) => values.toSorted((a, b) => a - b)[Math.ceil(values.length * 0.95) - 1]!;
const numberIn = (text = "") => Number.parseFloat(text.replaceAll(",", ""));
const msIn = (text = "") => numberIn(text) * (text.endsWith("ms") ? 1 : 1000);

/** The texts of the figures at the top of a page, by their labels. */
async function readStats(page: Page): Promise<Record<string, string>> {
  const texts = await page.locator(".stats > *").allInnerTexts();
  return Object.fromEntries(texts.map((text) => text.split(/\n+/))) as Record<string, string>;
}

/** Points at each of the first chart's points, and reads its legend. */
async function readChart(page: Page, points: number): Promise<Record<string, number>[]> {
  const card = page.locator(".card", { has: page.locator(".chart") }).first();
  const { x, y, width } = (await card.locator(".u-over").boundingBox())!;
  const rows = [];
  for (let at = 0; at < points; at++) {
    const before = await card.locator(".chart").getAttribute("data-time");
    await page.mouse.move(x + 2 + ((width - 4) * at) / (points - 1), y + 20);
    await expect.poll(() => card.locator(".chart").getAttribute("data-time")).not.toBe(before);
    const legend = (await card.locator(".dot").allTextContents()).map((text) => text.split(/ (?=\d)/));
    rows.push(Object.fromEntries(legend.map(([label, value]) => [label!, Number(value)])));
  }
  return rows;
}

async function expectMetrics(page: Page, entries: readonly Entry[]): Promise<void> {
  const figures = figuresOf(entries);
  await expect.poll(async () => numberIn((await readStats(page))["Completed"])).toBe(figures.Completed);
  const shown = await readStats(page);
  for (const [label, count] of Object.entries(figures)) expect(numberIn(shown[label]), label).toBe(count);
  expect(numberIn(shown["Failure rate"])).toBeCloseTo((100 * figures["Failed attempts"]) / entries.length, 0);
  const meanMs = entries.reduce((sum, { runMs }) => sum + runMs, 0) / entries.length;
  expect(msIn(shown["Run time, mean"])).toBe(Math.round(meanMs));
  // A percentile is within 13%, and is then rounded.
  const waitMs = p95(entries.flatMap((entry) => entry.waitMs ?? []));
  expect(Math.abs(msIn(shown["Wait time, p95"]) / waitMs - 1)).toBeLessThan(0.18);
}

describe.skipIf(whyNoChromium())(withReason("a day with an outage", whyNoChromium()), () => {
  const newPage = useBrowser();

  it("has the figures of its ledger", { timeout: 180_000 }, async () => {
    const { world, queue, ledger, runUntil } = shop();
    const dashboard = createDashboard({ connection: world.connection, authorize: () => true });
    onTestFinished(() => dashboard.close().then(() => world.close()));
    const [url, page] = await Promise.all([serve(dashboard.node), newPage()]);
    const [{ see, press }, stage] = [controls(page), stagesOf(page)];
    const since = (at: number) => ledger.filter((entry) => entry.at >= at);
    async function expectOverview(name: string, at: number, status: string) {
      await runUntil(at);
      await page.goto("about:blank");
      await page.goto(url);
      await page.getByRole("row", { name: new RegExp(`billing ${status}`) }).waitFor();
      const { Completed, Dead } = figuresOf(ledger);
      const retrying = ledger.filter(({ waitMs }) => waitMs !== undefined).length - Completed - Dead;
      const shown = Object.entries(await readStats(page)).map(([label, text]) => [label, numberIn(text)]);
      const lastHour = figuresOf(since(at - 59 * MINUTE)).Completed;
      expect(Object.fromEntries(shown)).toMatchObject({ Retrying: retrying, Dead, "Completed, 1h": lastHour });
      expect(await page.getByText("No problems").count()).toBe(status === "No problems" ? 2 : 0);
      await stage(`day-${name}`);
      return { retrying, problems: await page.locator(".problem p").allTextContents() };
    }

    await expectOverview("before", OUTAGE.from, "No problems");
    expect((await expectOverview("begun", OUTAGE.from + 7 * MINUTE, "Retrying")).problems).toEqual([]);
    const { retrying, problems } = await expectOverview("during", OUTAGE.from + 12 * MINUTE, "Retrying");
    expect(problems).toEqual([expect.stringContaining(`${retrying} jobs named "charge" are retrying`)]);
    const after = await expectOverview("after", OUTAGE.to + MINUTE, "Jobs dying");
    expect(after.problems).toEqual([expect.stringContaining(`${figuresOf(ledger).Dead} jobs named "charge" died`)]);
    const end = MIDNIGHT + 24 * HOUR - 2 * MINUTE;
    await expectOverview("over", end, "No problems");
    expect((await queue.getOverview()).counts.dead).toBeGreaterThan(10);

    await page.goto(`${url}/#/metrics?queue=billing`);
    await expectMetrics(page, since(end - 59 * MINUTE));
    await press("3h");
    await expectMetrics(page, since(end - 179 * MINUTE));
    await stage("day-metrics-3h");
    await press("24h");
    await see("Jobs per hour");
    await expectMetrics(page, ledger);
    const hours = Map.groupBy(ledger, ({ at }) => Math.floor(at / HOUR));
    expect(await readChart(page, 24)).toMatchObject([...hours.values()].map(figuresOf));
    await stage("day-metrics-24h");
    for (const [name, entries] of Map.groupBy(ledger, (entry) => entry.name)) {
      const cells = page.getByRole("row", { name: new RegExp(`^${name}`) }).getByRole("cell");
      expect(numberIn(await cells.nth(1).innerText())).toBe(figuresOf(entries).Completed);
      await page.getByRole("link", { name, exact: true }).click();
      await expectMetrics(page, entries);
      await page.getByRole("link", { name: "Show all" }).click();
    }
  });
});
