/** The page's own code for bulk actions, against two dashboards that take turns as behind a load balancer. */

import { onTestFinished, vi } from "vitest";
import type { DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import type { TestWorld } from "../../../../src/integrations/testing/index.ts";
import type { BulkChoices, BulkRequest } from "../../../../ui/dashboard/bulk-count.ts";
import { pageOf } from "./page-of.ts";

const HOME = "http://localhost/";

/** All dialogs share one page here, which takes an equal request for a repeat. This choice sets one apart. */
export const COLLEAGUE: BulkChoices = { messages: "discard" };

export async function bulkPages(world: TestWorld, options: Partial<DashboardOptions> = {}) {
  const dashboards = [0, 1].map(() => pageOf(world, undefined, options));
  const network = { requests: 0, losesReply: false };
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal("location", new URL(HOME));
  vi.stubGlobal("document", { querySelector: () => null });
  vi.stubGlobal("fetch", async (url: string, init: RequestInit) => {
    const isLost = network.losesReply;
    network.losesReply = false;
    const response = await dashboards[network.requests++ % 2]!.open(url.slice(HOME.length), init);
    if (isLost) throw new TypeError("Failed to fetch");
    return response;
  });
  // The modules read `location` when they load.
  const { countJobs, Tally } = await import("../../../../ui/dashboard/bulk-count.ts");
  const { batchesOf } = await import("../../../../ui/dashboard/bulk-batches.ts");

  /** Opens a dialog, and waits for its count. */
  async function open(given: Partial<BulkRequest> & Pick<BulkRequest, "change">, choices: BulkChoices = {}) {
    const request = { queues: ["q"], filter: {}, ...given };
    const tally = new Tally();
    await Array.fromAsync(countJobs(request, choices, tally));
    const batches = batchesOf(request, choices, tally);
    /** Returns how many jobs the replies say were changed. After a lost reply, it goes on as the operator would. */
    async function confirm(afterBatch?: () => Promise<unknown>): Promise<number> {
      let done = 0;
      for (const { send } of batches) {
        done += (await (network.losesReply ? send().catch(send) : send())).count;
        await afterBatch?.();
      }
      return done;
    }
    const ids = tally.parts.flatMap(({ until }) => until.jobs.map((entry) => entry.split(" ")[0]!));
    return { tally, ids, confirm };
  }
  return { open, network, get: dashboards[0]!.get };
}
