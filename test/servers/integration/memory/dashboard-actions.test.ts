/** A full server cannot store the dashboard's replies and turns, so its comparisons must be enough. */

import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { useServer } from "../../../support/server/use-server.ts";

const server = useServer();

it("removes a job once from a full server, and adds none", async () => {
  const connection = server().url;
  const queue = new Queue("q", { connection });
  const dashboard = createDashboard({ connection, queues: ["q"], authorize: () => true, onAction() {} });
  onTestFinished(async () => void (await Promise.all([queue.close(), dashboard.close()])));
  const call = async (path: string, init?: RequestInit): Promise<unknown> =>
    await (await dashboard.fetch(new Request(`http://localhost/_api/${path}`, init))).json();
  const { id } = await queue.add("mail", {});
  const { seen } = (await call(`job?input=${JSON.stringify({ queue: "q", id })}`)) as { seen: object };
  const post = (name: string, input: object) =>
    call(name, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ queue: "q", ...input, intent: { id: `request-${name}`, seen } }),
    });
  await server().command("CONFIG", "SET", "maxmemory", "1");
  expect(await post("addJob", { name: "mail", payload: "{}" })).toMatchObject({ code: "out_of_memory" });
  expect(await post("changeJob", { id, change: "remove" })).toEqual({});
  expect(await post("changeJob", { id, change: "remove" })).toMatchObject({ code: "state" });
  expect((await queue.getOverview()).counts.pending).toBe(0);
});
