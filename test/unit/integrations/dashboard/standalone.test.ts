import dns from "node:dns";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { expect, it, onTestFinished, vi } from "vitest";
import { listen } from "../../../../src/integrations/dashboard/http/standalone.ts";

it("accepts the host name that it listens on, and no other", async () => {
  const { lookup } = dns;
  const resolver = vi
    .spyOn(dns, "lookup")
    .mockImplementation((_name: string, ...rest: unknown[]) => void Reflect.apply(lookup, dns, ["127.0.0.1", ...rest]));
  onTestFinished(() => resolver.mockRestore());
  const server = await listen({ connection: "memory:standalone", host: "queues.test", port: 0 });
  onTestFinished(() => server.close());
  const { port, host } = new URL(server.url);
  async function statusFor(Host: string) {
    const request = get(`http://127.0.0.1:${port}/_api/viewer`, { headers: { Host } });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    return response.resume().statusCode;
  }
  expect([await statusFor(host), await statusFor("other.test")]).toEqual([200, 403]);
});

it("serves its page only with the password, compressed or not", async () => {
  const server = await listen({ connection: "memory:standalone", host: "127.0.0.1", port: 0, password: "secret" });
  onTestFinished(() => server.close());
  const open = (password: string, encoding = "gzip") =>
    fetch(server.url, { headers: { Authorization: `Basic ${btoa(`ada:${password}`)}`, "Accept-Encoding": encoding } });
  for (const { status, headers } of [await fetch(server.url), await open("wrong")])
    expect([status, headers.has("WWW-Authenticate")]).toEqual([401, true]);
  for (const encoding of ["gzip", "identity"]) {
    const page = await open("secret", encoding);
    expect(page.headers.get("Content-Encoding") ?? "identity").toBe(encoding);
    expect(await page.text()).toMatch(/^<!doctype html>/i);
  }
});
