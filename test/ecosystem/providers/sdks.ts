/** Loads the real SDKs from `packages/`, and starts the loopback servers that they call. */

import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { installPackages } from "../../support/install-packages.ts";

export const PACKAGES = join(import.meta.dirname, "packages");
export const INSTALL_MS_MAX = 300_000;

/** What the tests use of each package. Their own types are not installed when the tests are compiled. */
interface Sdks {
  "@slack/web-api": { WebClient: new (token: string, options: object) => { auth: { test(): Promise<unknown> } } };
  axios: { get(url: string, options: object): Promise<unknown> };
  openai: { OpenAI: new (options: object) => { models: { list(): Promise<unknown> } } };
  redis: { createClient(options: object): { connect(): Promise<{ destroy(): void }> } };
  stripe: new (key: string, options: object) => { paymentIntents: { retrieve(id: string): Promise<unknown> } };
}

export const load: <Name extends keyof Sdks>(name: Name) => Sdks[Name] = createRequire(join(PACKAGES, "package.json"));

export const installSdks = () => installPackages(PACKAGES, "npm run link");

/** Returns the port. */
export async function serve(listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

/** The SDK's own retries are off, because they wait in real time. */
export function stripeAt(port: number) {
  const Stripe = load("stripe");
  return new Stripe("sk_test_mock", {
    host: "127.0.0.1",
    port,
    protocol: "http",
    telemetry: false,
    maxNetworkRetries: 0,
  });
}
