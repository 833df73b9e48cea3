/** One web server of the `http` suite. */

import { once } from "node:events";
import { createServer } from "node:http";
import { createAdaptorServer } from "@hono/node-server";
import { Hono } from "hono";
import { Queue } from "../../dist/index.js";
import { createHttpApi } from "../../dist/integrations/http/index.js";

export async function open({ url, kind, token }) {
  const queue = new Queue("mail", { connection: url });
  const api = createHttpApi({ queues: [queue], token });
  const bare = new Hono().post("/queues/mail/jobs", async (c) => {
    const { name, data } = await c.req.json();
    const { id, outcome } = await queue.add(name, data);
    return c.json({ id, outcome });
  });
  const server = kind === "node" ? createServer(api.node) : createAdaptorServer(kind === "bare" ? bare : api);
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: () => server.address().port,
    cpuUs: () => process.cpuUsage().user + process.cpuUsage().system,
  };
}
