/** The runnable samples print the same on a distant server, so none relies on a store that replies at once. */

import { it } from "vitest";
import { startFaultProxy } from "../../support/server/fault-proxy.ts";
import { startServer } from "../../support/server/start-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { BLOCK_MS_MAX, blocks, CACHE, expectOutput } from "./samples.ts";

/** In each direction. */
const LATENCY_MS = 15;

const folder = suiteFolder(CACHE);
const named = blocks.filter(({ isRun }) => isRun).map((block) => [`${block.page}:${block.line}`, block] as const);

it.concurrent.for(named)("%s prints the documented output", { timeout: 2 * BLOCK_MS_MAX }, async ([, block], test) => {
  // Databases share their channels, so each sample has a server.
  const server = await startServer();
  test.onTestFinished(() => server.stop());
  const proxy = await startFaultProxy({ path: server.socketPath });
  test.onTestFinished(() => proxy.close());
  proxy.inject({ does: "delay", ms: LATENCY_MS });
  await expectOutput(block, { url: proxy.url, folder });
});
