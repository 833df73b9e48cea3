/** The errors, types and clients of real SDKs. */

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createNodeRedisClient } from "bullmq";
import { beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { controlOf } from "../../../src/features/retry/control-error.ts";
import { RateLimitError, snooze } from "../../../src/index.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { nodePorts } from "../../../src/runtime/platform/node-ports.ts";
import { runInScope } from "../../project/docs/load-recipe.ts";
import { blocksOf } from "../../project/docs/page.ts";
import { root } from "../../project/tidy/repository.ts";
import { useServer } from "../../support/server/use-server.ts";
import { Application } from "../bullmq/application.ts";
import { INSTALL_MS_MAX, installSdks, load, PACKAGES, serve, stripeAt } from "./sdks.ts";
import { RECIPE } from "./stripe-mock.ts";

const server = useServer({ tcp: true });

beforeAll(installSdks, INSTALL_MS_MAX);

const urlAt = (port: number) => `http://127.0.0.1:${port}`;

describe.each<[string, (port: number) => Promise<unknown>]>([
  ["fetch", (port) => fetch(urlAt(port))],
  ["axios", (port) => load("axios").get(urlAt(port), { proxy: false })],
  ["Stripe", (port) => stripeAt(port).paymentIntents.retrieve("pi_1")],
  [
    "OpenAI",
    (port) => new (load("openai").OpenAI)({ baseURL: urlAt(port), apiKey: "mock", maxRetries: 0 }).models.list(),
  ],
])("a 429 from %s", (_, call) => {
  it.each([
    [{ "Retry-After": "7" }, 7000],
    [{ "Retry-After": "Fri, 01 Mar 2030 00:01:00 GMT", Date: "Fri, 01 Mar 2030 00:00:00 GMT" }, 60_000],
    [{}, 30_000],
  ])("with %j waits %i ms", async (headers, ms) => {
    const port = await serve((_request, response) =>
      response.writeHead(429, headers).end('{"error":{"message":"no"}}'),
    );
    const outcome = (await call(port).catch((error: unknown) => error)) as Response & { response?: Response };
    for (const source of [outcome, (outcome.response ?? outcome).headers]) {
      expect(controlOf(new RateLimitError(source))).toEqual({ kind: "limit", ms, source: "header" });
      expect(controlOf(snooze(source))).toEqual({ kind: "delay", ms, source: "header" });
    }
  });
});

it.each([
  [429, { kind: "limit", ms: 120_000 }],
  [503, undefined],
])("the manual's function for Slack turns a %i into %j", async (status, control) => {
  const name = "rethrowSlackError";
  const { code } = blocksOf("docs/guide/calling-services.md").find((block) => block.code.includes(name))!;
  const page = await runInScope<Record<typeof name, () => never>>(code, { RateLimitError }, [name]);
  const port = await serve((_request, response) => response.writeHead(status, { "Retry-After": "120" }).end());
  const options = { slackApiUrl: `${urlAt(port)}/`, rejectRateLimitedCalls: true, retryConfig: { retries: 0 } };
  const call = new (load("@slack/web-api").WebClient)("mock", options).auth.test().catch(page[name]);
  expect(await call.then(() => "no error", controlOf)).toEqual(control);
});

it("the recipe and the SDKs' errors compile, and a step that returns a Stripe object gets one line", () => {
  const file = join(PACKAGES, "node_modules/sample.mts");
  writeFileSync(
    file,
    `${RECIPE}
    declare const stripe: Stripe;
    declare const errors: [import("axios").AxiosError, import("openai").APIError, Stripe.errors.StripeError];
    for (const source of [...errors, errors[0].response!, errors[0].response!.headers, errors[2].headers!])
      snooze(source);
    const retrieve = () => stripe.paymentIntents.retrieve("pi_1");
    shop.handlers({ order: async (_, { step }) => void (await step.run("a", () => retrieve())) });`,
  );
  const flags = "--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --types node".split(" ");
  const { stdout } = spawnSync(process.execPath, [join(root, "node_modules/typescript/bin/tsc"), ...flags, file]);
  expect(String(stdout)).toMatch(/^.*PaymentIntent.*stored as JSON: return only the plain fields.*\n$/);
});

it.each([
  ["", 3, 1, ["bullmq_database_ignored"]],
  ["", 0, 1, []],
  ["/3", undefined, 0, []],
])("the BullMQ backend follows node-redis's URL %j, and not the database %s", async (path, database, inZero, codes) => {
  const warn = vi.spyOn(nodePorts().logger, "warn").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const client = await load("redis")
    .createClient({ url: `redis://127.0.0.1:${server().port}${path}`, database })
    .connect();
  onTestFinished(() => client.destroy());
  const app = new Application(createBackend(), { prefix: `in-${database}`, connection: createNodeRedisClient(client) });
  onTestFinished(() => app.close());
  await app.queue.add("a", {});
  expect(await server().command("ZCARD", `emq:{in-${database}:main}:pending`)).toBe(inZero);
  expect(warn.mock.calls.flatMap(([, fields]) => String(fields?.["code"]).match(/^bullmq_.*/) ?? [])).toEqual(codes);
});
