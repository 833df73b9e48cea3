/** Where the scenes of history and tenants are played: a store, a browser, and the way to the dashboard. */

import type { RequestListener } from "node:http";
import type { Page } from "playwright-core";
import { onTestFinished, vi } from "vitest";
import { durationMs } from "../../../../src/core/support/duration.ts";
import { definitionOf } from "../../../../src/features/job/definition.ts";
import { Archiver, Queue, Worker } from "../../../../src/index.ts";
import { createDashboard, type DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import type { TestWorld } from "../../../../src/integrations/testing/index.ts";
import type { TestServer } from "../../../support/server/start-server.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { until } from "../../../support/until.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { loseReply, serve, stagesOf } from "./site.ts";

/** The part of a test world that a real server can stand in for. Only a test world has a `clock`. */
export type Store = Pick<TestWorld, "queue" | "worker" | "drain" | "advance"> &
  Partial<Pick<TestWorld, "clock">> & { readonly connection: TestWorld["connection"] | string };

export interface Place {
  /** The start of its pictures' names. */
  readonly name: string;
  readonly newPage: () => Promise<Page>;
  /** Default: a test world. */
  readonly servers?: () => { readonly url: string; readonly primaries: readonly TestServer[] };
  /** Serves a dashboard, and returns its address. */
  readonly mount?: (dashboard: RequestListener) => Promise<string>;
  readonly authorize?: DashboardOptions["authorize"];
}

/** Opens an empty store and a page. */
export async function enter({ name, newPage, servers, mount = serve, authorize = () => true }: Place) {
  const world: Store = servers ? await openServers(servers()) : openWorld({ now: Date.UTC(2027, 1, 15, 12) });
  const page = await newPage();
  const stagesOn =
    (shown: Page) =>
    (title: string, ...texts: string[]) =>
      stagesOf(shown)(`${name}-${title}`, ...texts);
  const network = { losesReply: false };
  function openDashboard(options: Partial<DashboardOptions>): Promise<string> {
    const dashboard = createDashboard({ connection: world.connection, authorize, onAction() {}, ...options });
    onTestFinished(() => dashboard.close());
    return mount((request, response) => {
      if (request.method === "POST" && network.losesReply) {
        network.losesReply = false;
        loseReply(response);
      }
      dashboard.node(request, response);
    });
  }
  return { world, page, network, openDashboard, stagesOn, stage: stagesOn(page) };
}

/** Its history is in SQLite. Time cannot be advanced here, so `advance` promotes the jobs that would become due. */
async function openServers({ url, primaries }: ReturnType<NonNullable<Place["servers"]>>): Promise<Store> {
  for (const primary of primaries) await primary.command("FLUSHALL");
  vi.stubEnv("ECHOMQ_HISTORY", `sqlite:${tempFolder()}/history.db`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const shared = { connection: url, logger: SILENT };
  const [queues, archivers]: [Queue[], Archiver[]] = [[], []];
  function closing<Part extends { close(): Promise<void> }>(part: Part, list: Part[] = []): Part {
    onTestFinished(() => part.close());
    list.push(part);
    return part;
  }
  async function drain() {
    await until(async () => {
      const overviews = await Promise.all(queues.map((queue) => queue.getOverview()));
      return overviews.every(({ counts }) => counts.pending + counts.active === 0);
    }, "jobs are still running");
    for (const archiver of archivers) await archiver.flush();
  }
  return {
    connection: url,
    queue(definition) {
      if (definitionOf(definition)?.history) closing(new Archiver(definition, shared), archivers);
      return closing(new Queue(definition, shared), queues);
    },
    worker: (definition, handlers, options) => closing(new Worker(definition, handlers, { ...options, ...shared })),
    drain,
    async advance(duration) {
      await drain();
      const dueBy = Date.now() + durationMs(duration, "duration");
      for (const queue of queues)
        for (const { id } of (await queue.searchJobs({ state: "scheduled", dueBy })).jobs) await queue.promote(id);
      await drain();
    },
  };
}
