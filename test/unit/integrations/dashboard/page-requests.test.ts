/** The page's own client code against a dashboard, without a browser. */

import { expect, it, onTestFinished, vi } from "vitest";
import { limitTexts } from "../../../../src/integrations/dashboard/settings.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { changedFields } from "../../../../ui/dashboard/changed-fields.ts";
import { pageOf } from "./page-of.ts";

const HOME = "http://localhost/";

async function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const { open } = pageOf(world, "q", { queues: ["q"] });
  const network = { losesReplies: false };
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal("location", new URL(HOME));
  vi.stubGlobal("document", { querySelector: () => null });
  vi.stubGlobal("fetch", async (url: string, init: RequestInit) => {
    const response = await open(url.slice(HOME.length), init);
    if (network.losesReplies) throw new TypeError("Failed to fetch");
    return response;
  });
  // The module reads `location` when it loads.
  const { read, perform } = await import("../../../../ui/dashboard/api.ts");
  return { queue: world.queue("q"), network, read, perform };
}

it("adds one job if a reply is lost, and another if the operator asks again after a reply", async () => {
  const { queue, network, perform } = await setup();
  const add = () => perform("addJob", { queue: "q", name: "mail", payload: "{}" });
  const count = async () => (await queue.getOverview()).counts.pending;
  network.losesReplies = true;
  await expect(add()).rejects.toThrow("not responding");
  network.losesReplies = false;
  await add();
  expect(await count()).toBe(1);
  await add();
  expect(await count()).toBe(2);
});

it("saves a changed field, and keeps a colleague's change of a rate that the form also shows", async () => {
  const { queue, read, perform } = await setup();
  await queue.setLimits({ rate: { max: 5, duration: "1m" } });
  const { limits } = await read("queue", { queue: "q" });
  await queue.setLimits({ rate: { max: 9, duration: "1m" } });
  const entered = { concurrency: 7, rate: structuredClone(limits.rate) };
  await perform("setLimits", { queue: "q", ...changedFields(limits, entered) }, limitTexts(limits));
  expect(await queue.limits()).toMatchObject({ concurrency: 7, rate: { max: 9 } });
});
