/** A loopback proxy that delays every request, to imitate a network round trip. */

import { once } from "node:events";
import { connect, createServer } from "node:net";

/** Returns the URL to use instead of `url`, and functions that count the round trips so far and stop the proxy. */
export async function startDelayProxy(url, delayMs) {
  let trips = 0;
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: "127.0.0.1", port: Number(new URL(url).port), noDelay: true });
    let isAnswered = true;
    server.on("data", () => (isAnswered = true));
    client.on("data", (chunk) => {
      if (isAnswered) trips += 1;
      isAnswered = false;
      setTimeout(() => server.write(chunk), delayMs);
    });
    client.on("close", () => server.destroy()).on("error", () => server.destroy());
    server.on("error", () => client.destroy()).pipe(client);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return { url: `valkey://127.0.0.1:${proxy.address().port}`, tripCount: () => trips, stop: () => proxy.close() };
}
