/**
 * Plays every action twice, after a lost reply and from a stale page, and checks the store afterwards.
 *
 * `ECHOMQ_SCREENSHOTS` names a folder for a picture of what each page says.
 */

import type { RequestListener } from "node:http";
import { connect, Queue, Worker } from "echomq";
import { createDashboard, type DashboardOptions } from "echomq/dashboard";
import type { Page } from "playwright-core";
import { expect, it, onTestFinished } from "vitest";
import { ACTIONS } from "../../../../src/integrations/dashboard/api/endpoints.ts";
import { handlersOf, type Play, SCENES, type Shop } from "./action-scenes.ts";
import { loseReply, serve } from "./site.ts";

/** Where the actions are played. */
interface Stage {
  /** The start of its pictures' names. */
  readonly name: string;
  readonly newPage: () => Promise<Page>;
  readonly url: () => string;
  /** Options of the dashboards, such as another user's connection. */
  readonly options?: () => Partial<DashboardOptions>;
  /** Serves a dashboard, and returns its address. */
  readonly mount?: (dashboard: RequestListener, page: Page) => Promise<string>;
}

const PATIENCE = { timeout: 60_000 };
const SILENT = { debug() {}, info() {}, warn() {}, error() {} };

/** A switch has no stored reply, because its state says whether it has been applied. */
const NOT_REPEATED = /Your earlier request had been applied|has already been paused/;

/** Defines a test for each scene of each of the server's actions. */
export function playActions(stage: Stage): void {
  for (const action of Object.keys(ACTIONS) as (keyof typeof ACTIONS)[]) {
    it.each(Object.entries(SCENES[action]))(`${action}: %s`, async (title, scene) => {
      const operator = await operatorOf(stage);
      async function play(way: string, run: (play: Play, shop: Shop) => Promise<unknown>) {
        const shop = await openShop(stage.url());
        const scripted = await scene(shop);
        await settle(shop);
        await operator.open(shop, scripted);
        const stored = await run(scripted, shop);
        await settle(shop);
        await expect.poll(scripted.read, { ...PATIENCE, message: way }).toEqual(stored);
        const folder = process.env["ECHOMQ_SCREENSHOTS"];
        const path = `${folder}/${stage.name} ${action} ${title} ${way}.png`;
        if (folder) await operator.page.screenshot({ path });
      }

      await play("twice", async (scripted, shop) => {
        await operator.doubleClick(scripted, async () => {
          await expect.poll(scripted.read, PATIENCE).toEqual(scripted.applied);
          await settle(shop);
        });
        expect(operator.log).toEqual([`${action} ok`]);
        return scripted.applied;
      });

      await play("lost", async (scripted, shop) => {
        operator.network.losesReply = true;
        await operator.click(scripted);
        await operator.hear(/HTTP 504/);
        await settle(shop);
        await operator.click(scripted);
        await operator.hear(NOT_REPEATED);
        expect(operator.log).toEqual([`${action} ok`, expect.stringMatching(/ replayed$| state$/)]);
        return scripted.applied;
      });

      await play("stale", async (scripted, shop) => {
        operator.network.isStale = true;
        await (scripted.meanwhile?.() ?? asColleague(stage, shop, scripted));
        await settle(shop);
        await operator.click(scripted);
        const [says, stored = scripted.applied] = scripted.stale;
        await operator.hear(says);
        return stored;
      });
    });
  }
}

async function asColleague(stage: Stage, shop: Shop, play: Play): Promise<void> {
  const colleague = await operatorOf(stage);
  await colleague.open(shop, play);
  await colleague.click(play);
  await expect.poll(() => colleague.log, PATIENCE).toEqual([expect.stringMatching(/ ok$/)]);
}

async function openShop(url: string): Promise<Shop> {
  const lease = connect(url);
  const [name, connection] = [`shop-${crypto.randomUUID().slice(0, 8)}`, lease.engine];
  const ledger: string[] = [];
  const queue = new Queue(name, { connection, logger: SILENT });
  const workflows = { stuck: { ifExhausted: "block" } } as const;
  const options = { connection, logger: SILENT, attempts: 1, removeOnComplete: false, workflows };
  const worker = new Worker(name, handlersOf(ledger), options);
  onTestFinished(async () => {
    await worker.close();
    await queue.obliterate({ force: true });
    await queue.close();
    await lease.release();
  });
  // The dashboard lists a queue once it has been used.
  await queue.addAndWait("mail", {});
  ledger.length = 0;
  return { queue, ledger, engine: connection };
}

/** Waits until the worker has nothing left to do, so that a second application would show. */
async function settle({ queue }: Shop): Promise<void> {
  const busy = () => queue.getOverview().then(({ counts }) => counts.pending + counts.active);
  await expect.poll(busy, { ...PATIENCE, interval: 20 }).toBe(0);
}

/** A page on a dashboard of its own, behind a network that can fail. */
async function operatorOf({ newPage, url, options, mount = serve }: Stage) {
  const log: string[] = [];
  const dashboard = createDashboard({
    connection: url(),
    authorize: () => true,
    onAction: ({ action, outcome }) => log.push(`${action} ${outcome}`),
    ...options?.(),
  });
  onTestFinished(() => dashboard.close());
  const network = { losesReply: false, isStale: false };
  const page = await newPage();
  const home = await mount((request, response) => {
    const isAction = request.method === "POST";
    // A page whose reads fail keeps what it has.
    if (!isAction && network.isStale) return void response.writeHead(503).end();
    if (isAction && network.losesReply) {
      Object.assign(network, { losesReply: false, isStale: true });
      loseReply(response);
    } else if (isAction) network.isStale = false;
    dashboard.node(request, response);
  }, page);
  async function buttonOf({ button }: Play) {
    const within = (await page.getByRole("dialog").count()) > 0 ? page.getByRole("dialog") : page;
    return within.getByRole("button", { name: button, exact: true }).first();
  }
  let visits = 0;
  return {
    page,
    log,
    network,
    async open({ queue }: Shop, play: Play) {
      const [view, params] = play.at;
      log.length = 0;
      await page.goto(`${home}/?visit=${++visits}#/${view}?${new URLSearchParams({ queue: queue.name, ...params })}`);
      await play.prepare?.(page);
      await (await buttonOf(play)).click({ trial: true });
    },
    click: async (play: Play) => await (await buttonOf(play)).click(),
    /** The second click comes when the page has been updated, and lands on whatever is there then. */
    async doubleClick(play: Play, between: () => Promise<void>) {
      const box = (await (await buttonOf(play)).boundingBox())!;
      const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
      await page.mouse.click(x, y);
      await page.locator(".toast:not(:empty)").waitFor();
      await between();
      await page.evaluate(`document.elementFromPoint(${x}, ${y}).dispatchEvent(${SECOND_CLICK})`);
      // A request of the second click would be sent before this one.
      await page.evaluate("fetch(location.pathname + '_api/viewer').then((reply) => reply.text())");
      expect(await page.getByRole("dialog").count()).toBe(0);
    },
    async hear(text: string | RegExp) {
      const said = async () => (await page.locator(".toast, dialog [role=alert]").allInnerTexts()).join(" ");
      await expect.poll(said, { timeout: 20_000 }).toMatch(text);
    },
  };
}

/** A browser counts clicks by their timing, which a test cannot rely on. */
const SECOND_CLICK = `new MouseEvent("click", { detail: 2, bubbles: true, cancelable: true })`;
