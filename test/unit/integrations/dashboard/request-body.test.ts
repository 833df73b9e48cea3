import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";

async function setup(parse: (bytes: Buffer) => unknown) {
  const connection = `memory:${crypto.randomUUID()}`;
  const queue = new Queue("mail", { connection });
  await queue.add("first", {});
  const dashboard = createDashboard({ connection, authorize: () => true, onAction() {} });
  const server = createServer((request, response) => {
    void buffer(request).then((bytes) => dashboard.node(Object.assign(request, { body: parse(bytes) }), response));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(async () => {
    server.close().closeAllConnections();
    for (const part of [dashboard, queue]) await part.close();
  });
  const addJob = (payload: string) =>
    new Request(`http://127.0.0.1:${(server.address() as AddressInfo).port}/_api/addJob`, {
      method: "POST",
      headers: { "Content-Type": "application/vnd.echomq+json" },
      body: JSON.stringify({ queue: "mail", name: "second", payload }),
    });
  return { queue, dashboard, addJob };
}

it.each<[string, (bytes: Buffer) => unknown]>([
  ["JSON", (bytes) => JSON.parse(bytes.toString()) as unknown],
  ["text", (bytes) => bytes.toString()],
  ["raw", (bytes) => bytes],
])("applies an action after a %s body parser, within the size limit", async (_, parse) => {
  const { queue, addJob } = await setup(parse);
  const { id } = (await (await fetch(addJob('"Zoë"'))).json()) as { id: string };
  expect((await queue.getJob(id))?.data).toBe("Zoë");
  expect((await fetch(addJob("1".repeat(2 ** 20)))).status).toBe(413);
});

it("names the cause if middleware read the body and kept no copy", async () => {
  const { dashboard, addJob } = await setup(() => undefined);
  const used = addJob("1");
  await used.text();
  for (const response of [await fetch(addJob("1")), await dashboard.fetch(used)])
    expect(await response.json()).toEqual({ code: "invalid_option", message: expect.stringContaining("body parser") });
});
