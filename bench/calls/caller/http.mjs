/**
 * Makes a row's calls through the HTTP API. `row.http` returns the path below the queue, and the body of a POST.
 *
 * This process serves the API. Another sends the requests, so that its CPU time does not count.
 */

import { once } from "node:events";
import { createServer } from "node:http";
import { createHttpApi } from "../../../dist/esm/integrations/http/index.js";
import { startRemote } from "../../steps/remote.mjs";
import { QUEUE, range } from "../scene.mjs";

const TOKEN = "a-long-random-secret";

export async function openHttp(row) {
  const sender = await startRemote("../calls/caller/http-sender.mjs", { token: TOKEN });
  return {
    async prepare(scene) {
      const api = scene.keep(createHttpApi({ queues: [scene.queue], token: TOKEN }));
      const server = scene.keep(createServer(api.node).listen(0, "127.0.0.1"));
      await once(server, "listening");
      const base = `http://127.0.0.1:${server.address().port}/queues/${QUEUE}`;
      await sender.call("prepare", { base, requests: range(scene.calls, (at) => row.http(scene, at)) });
      return async () => ({ results: await sender.call("send") });
    },
  };
}
