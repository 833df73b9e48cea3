/** A loopback proxy that delays every request, to imitate a network round trip. */

import { once } from "node:events";
import { connect, createServer } from "node:net";

/** A PostgreSQL URL names the folder of a Unix socket in place of a host. */
function addressOf({ protocol, hostname, port }) {
  if (protocol === "postgres:") return { path: `${decodeURIComponent(hostname)}/.s.PGSQL.${port}` };
  return { host: "127.0.0.1", port: Number(port), noDelay: true };
}

/**
 * Returns the URL to use instead of `url`, two counters and a function that stops the proxy.
 *
 * `tripCount` counts the round trips of all connections. `sequentialTrips` is the length of the longest chain of
 * requests in which each was sent after the one before had arrived, so requests that overlap count once.
 */
export async function startDelayProxy(url, delayMs) {
  const target = new URL(url);
  let trips = 0;
  let longestChain = 0;
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect(addressOf(target));
    let isAnswered = true;
    server.on("data", () => (isAnswered = true));
    client.on("data", (chunk) => {
      if (isAnswered) trips += 1;
      isAnswered = false;
      const chain = longestChain + 1;
      setTimeout(() => {
        longestChain = Math.max(longestChain, chain);
        server.write(chunk);
      }, delayMs);
    });
    client.on("close", () => server.destroy()).on("error", () => server.destroy());
    server.on("error", () => client.destroy()).pipe(client);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const proxied = Object.assign(new URL(url), { host: `127.0.0.1:${proxy.address().port}` });
  return { url: proxied.href, tripCount: () => trips, sequentialTrips: () => longestChain, stop: () => proxy.close() };
}
