/** The HTTP API and the dashboard inside Express, Fastify and Hono, mounted as the docs say. */

import { once } from "node:events";
import { mkdirSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { chromium, type Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../src/index.ts";
import { createDashboard } from "../../../src/integrations/dashboard/index.ts";
import { createHttpApi } from "../../../src/integrations/http/index.ts";
import { findChromium, whyNoChromium } from "../../project/browser/find-chromium.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { freePort } from "../../support/server/start-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { installFrameworks } from "./frameworks.ts";
import { writeRecipe } from "./recipe-project.ts";
import { startProgram } from "./start-program.ts";

type SignedIn = (code: string, handlers: object) => Promise<{ closable: { close(): unknown }; url: string }>;

const { signedIn } = (await import(join(installFrameworks(), "servers.mjs"))) as {
  signedIn: Record<string, SignedIn>;
};

const JSON_TYPE = { "content-type": "application/json" };

/** A page on its own origin. */
async function pageOrigin(): Promise<string> {
  const server = createServer((_, response) => response.setHeader("set-cookie", "session=acme").end("page"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function startRecipe(framework: string, origin: string) {
  const folder = tempFolder();
  const packages = join(installFrameworks(), "node_modules");
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(root, join(folder, "node_modules/echomq"));
  for (const name of ["@fastify", "@hono", "cors", "express", "fastify", "hono"])
    symlinkSync(join(packages, name), join(folder, "node_modules", name));
  const sections = readText("docs/recipes/web-frameworks.md").split("\n## ");
  writeRecipe(folder, `${sections[0]}\n${sections.find((section) => section.startsWith(framework))}`);
  const port = String(await freePort());
  const env = { ECHOMQ_URL: "memory:", HOST: "127.0.0.1", PORT: port, APP_ORIGIN: origin };
  const program = startProgram([process.execPath, "server.mjs"], env, folder);
  await program.prints(/listening/);
  return { ...program, jobs: `http://127.0.0.1:${port}/api/queues/mail/jobs` };
}

/** Resolves to the stream's last event, or to `"refused"` once the browser has given up. */
function follow(page: Page, url: string): Promise<unknown> {
  return page.evaluate(`new Promise((resolve) => {
    const source = new EventSource(${JSON.stringify(url)}, { withCredentials: true });
    source.onmessage = ({ data }) => JSON.parse(data).type === "completed" && resolve(JSON.parse(data));
    source.onerror = () => source.readyState === EventSource.CLOSED && resolve("refused");
  })`);
}

describe.each(Object.keys(signedIn))("%s", (framework) => {
  const rowOf = (page: string) => new RegExp(`^\\| ${framework} \\| \`(.+?)\`.*`, "m").exec(readText(page))!;

  it("gives authorize what the sign-in middleware has set, and not the client's own header", async () => {
    const queue = new Queue("mail", { connection: "memory:frameworks" });
    const seen: unknown[] = [];
    const note = ({ headers }: Request, native: { tenant?: string; get?: (name: string) => string }) => {
      const tenant = native.tenant ?? native.get?.("tenant");
      return seen.push([tenant, headers.get("x-tenant"), headers.get("x-role"), headers.get("x-team")]) > 0;
    };
    const [apiRow, dashboardRow] = [rowOf("docs/guide/http-api.md"), rowOf("docs/operate/dashboard.md")];
    const api = createHttpApi<object>({
      queues: [queue],
      authorize: (request, _, native) => note(request, native),
      ...(apiRow[0].includes("basePath") && { basePath: "/api" }),
    });
    const dashboard = createDashboard({ connection: "memory:frameworks", authorize: note });
    const { closable, url } = await signedIn[framework]!(`${apiRow[1]}; ${dashboardRow[1]}`, { api, dashboard });
    onTestFinished(async () => void (await Promise.all([closable.close(), dashboard.close(), queue.close()])));

    const headers = { ...JSON_TYPE, "x-tenant": "globex", "x-role": "admin", "x-team": "board" };
    const added = await fetch(`${url}/api/queues/mail/jobs`, { method: "POST", headers, body: '{"name":"a"}' });
    expect(await added.json()).toMatchObject({ outcome: "added" });
    expect(await (await fetch(`${url}/queues`, { headers })).text()).toContain("<html");
    expect(await (await fetch(`${url}/queues/_api/viewer`, { headers })).json()).toMatchObject({ isReadOnly: false });
    expect(seen).toEqual(Array.from({ length: 3 }, () => ["acme", "acme", null, "sales"]));
    const head = await fetch(`${url}/api/openapi.json`, { method: "HEAD" });
    expect([head.status, head.headers.get("content-type")]).toEqual([200, "application/json"]);
  });

  it("compresses a run, unless the framework gets the response to do that itself", async () => {
    const connection = `memory:run-${framework}`;
    const queue = new Queue("q", { connection });
    const worker = new Worker(
      "q",
      (_, { step }) => Promise.all(Array.from({ length: 50 }, (_each, at) => step.run(`part-${at}`, () => at))),
      { connection, removeOnComplete: false },
    );
    const dashboard = createDashboard({ connection, authorize: () => true });
    const { closable, url } = await signedIn[framework]!(rowOf("docs/operate/dashboard.md")[1]!, { dashboard });
    onTestFinished(
      async () => void (await Promise.all([closable, dashboard, worker, queue].map((one) => one.close()))),
    );
    const { id } = await queue.add("import", {});
    await expect.poll(() => queue.getState(id), { timeout: 30_000 }).toBe("completed");
    for (const accepted of ["gzip", "identity"]) {
      const input = JSON.stringify({ queue: "q", id });
      const response = await fetch(`${url}/queues/_api/run?input=${input}`, {
        headers: { "Accept-Encoding": accepted },
      });
      expect(response.headers.get("Content-Encoding")).toBe(
        accepted === "gzip" && framework !== "Hono" ? "gzip" : null,
      );
      expect(await response.json()).toMatchObject({ run: { steps: { length: 50 } } });
    }
  });

  it("runs its recipe, and finishes a job on SIGTERM", async () => {
    const { jobs, prints, stop } = await startRecipe(framework, "http://127.0.0.1:1");
    const body = JSON.stringify({ name: "welcome", data: { to: "slow" }, opts: { jobId: "a" } });
    const add = (cookie: string) =>
      fetch(`${jobs}?lane=acme`, { method: "POST", headers: { ...JSON_TYPE, cookie }, body });
    expect([(await add("session=globex")).status, (await add("session=acme")).status]).toEqual([403, 200]);
    await prints(/sending to slow\n/);
    const events = await fetch(`${jobs}/a/events?lane=acme`, { headers: { cookie: "session=acme" } });
    expect([await stop("SIGTERM"), await prints(/.*/s)]).toEqual([0, "sent to slow\n"]);
    expect(await events.text()).toMatch(/^retry: /);
  });

  it("lets a browser on the allowed origin follow a stream with cookies, and refuses another", async ({ skip }) => {
    skip(whyNoChromium() !== undefined, whyNoChromium());
    const [allowed, other] = [await pageOrigin(), await pageOrigin()];
    const { jobs } = await startRecipe(framework, allowed);
    const browser = await chromium.launch({ executablePath: findChromium()! });
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    const statusOf = (url: string, init: RequestInit) =>
      page.evaluate(async ([to, options]) => (await fetch(to, options)).status, [
        url,
        { ...init, credentials: "include" },
      ] as const);
    const events = `${jobs}/a/events?lane=acme`;

    await page.goto(allowed);
    const body = JSON.stringify({ name: "welcome", data: { to: "ada" }, opts: { jobId: "a", keepResult: "1m" } });
    const headers = { ...JSON_TYPE, "idempotency-key": "1" };
    expect(await statusOf(`${jobs}?lane=acme`, { method: "POST", headers, body })).toBe(200);
    const last = (await follow(page, events)) as { cursor: string };
    expect(last).toMatchObject({ result: "sent" });
    // A client that reconnects with `fetch` needs a preflight for this header.
    expect(await statusOf(events, { headers: { "last-event-id": last.cursor } })).toBe(204);
    expect(await statusOf(`${jobs}/a?lane=globex`, {})).toBe(403);

    await page.goto(other);
    expect(await follow(page, events)).toBe("refused");
  });
});
