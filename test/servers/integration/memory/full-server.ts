/** Workflows of a chosen size, and a server that is as full as a test wants it. */

import { defineQueue, typed } from "../../../../src/index.ts";
import type { TestServer } from "../../../support/server/start-server.ts";

export const documents = defineQueue("documents", { workflows: { convert: { data: typed<number>() } } });

/** Stores as many bytes as its data says, and fails afterwards if that is an odd number. */
export const handlers = documents.handlers({
  async convert(job, { step }) {
    await step.run("extract", () => "x".repeat(job.data));
    if (job.data % 2 === 1) throw new Error("unreadable");
    return "converted";
  },
});

export async function memoryField(server: TestServer, name: string): Promise<number> {
  return Number(new RegExp(`^${name}:(\\d+)`, "m").exec(String(await server.command("INFO", "memory")))?.[1]);
}

/** Sets `maxmemory` so that the server uses this share of it. */
export async function fillTo(server: TestServer, share: number): Promise<void> {
  await server.command(
    "CONFIG",
    "SET",
    "maxmemory",
    String(Math.round((await memoryField(server, "used_memory")) / share)),
  );
}
