/** The `authorize` of docs/guide/http-api.md lets a tenant add one kind of job, and reach no other job. */

import { expect, it, onTestFinished } from "vitest";
import { createHttpApi, laneKey } from "../../../src/integrations/http/index.ts";
import { ROUTES } from "../../../src/integrations/http/routes.ts";
import { NEW_JOB } from "../../../src/integrations/http/schemas.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { runInScope } from "./load-recipe.ts";
import { blocksOf } from "./page.ts";

const { code } = blocksOf("docs/guide/http-api.md").find((block) => block.code.includes("authorize"))!;
const KEY = laneKey("acme", "7");

const ALLOWED = { delay: "1h", expireIn: "2h" };
const REFUSED = {
  jobId: "7",
  replaceFinished: true,
  deduplication: { id: "7", replace: true },
  priority: 1,
  attempts: 2,
  timeout: "1m",
  deadline: "1h",
  keepResult: "1h",
};

/** Serves a queue in which the tenant's lane has a waiting invoice. */
async function setup() {
  const world = createTestWorld();
  const mail = world.queue("mail");
  const scope = { createHttpApi, mail, tenantOf: () => Promise.resolve("acme") };
  const { api } = await runInScope<{ api: ReturnType<typeof createHttpApi> }>(code, scope, ["api"]);
  onTestFinished(async () => {
    await api.close();
    await world.close();
  });
  const { id } = await mail.add("invoice", { euros: 30 }, { lane: "acme", jobId: KEY });
  const other = await mail.add("invoice", { euros: 30 }, { lane: "acme", deduplication: { id: KEY }, delay: "1h" });
  return {
    invoices: () => Promise.all([id, other.id].map(async (one) => (await mail.getJob(one))?.data)),
    async statusOf(path: string, body?: object, headers = {}) {
      const post = body && { method: "POST", body: JSON.stringify(body) };
      const init = { headers: { "content-type": "application/json", ...headers }, ...post };
      return (await api.fetch(new Request(`http://localhost/queues/mail${path}`, init))).status;
    },
  };
}

const UNCHANGED = [{ euros: 30 }, { euros: 30 }];
const welcome = (opts?: object) => ({ name: "welcome", data: {}, opts });

it("is tested with every option that the API accepts", () => {
  const { entries } = NEW_JOB.entries.opts.wrapped.pipe[1];
  expect(Object.keys({ ...ALLOWED, ...REFUSED }).sort()).toEqual(Object.keys(entries).sort());
});

it("allows a welcome job, alone or in a bulk, with a key, and with options that are null", async () => {
  const { statusOf, invoices } = await setup();
  const statuses = [
    await statusOf("/jobs?lane=acme", welcome(), { "idempotency-key": "7" }),
    await statusOf("/jobs?lane=acme", welcome({ ...ALLOWED, jobId: null, deduplication: null })),
    await statusOf("/bulk?lane=acme", { jobs: [welcome(), welcome(ALLOWED)] }, { "idempotency-key": "7" }),
  ];
  expect([statuses, await invoices()]).toEqual([[200, 200, 200], UNCHANGED]);
});

it.each(Object.entries(REFUSED))("refuses the option %s, alone or in a bulk", async (option, value) => {
  const { statusOf, invoices } = await setup();
  const job = welcome({ [option]: value });
  const statuses = [
    await statusOf("/jobs?lane=acme", job),
    await statusOf("/bulk?lane=acme", { jobs: [welcome(), job] }),
  ];
  expect([statuses, await invoices()]).toEqual([[403, 403], UNCHANGED]);
});

it.each(ROUTES.filter(({ path }) => path.includes("{id}")))("refuses $operationId", async (route) => {
  const { statusOf, invoices } = await setup();
  const body = route.body && (route.names === undefined ? {} : { name: "welcome" });
  const status = await statusOf(`${route.path.replace("{id}", "7")}?lane=acme`, body);
  expect([status, await invoices()]).toEqual([403, UNCHANGED]);
});

it("refuses another name, another lane, no lane, and fields that the API lacks", async () => {
  const { statusOf } = await setup();
  expect({
    name: await statusOf("/jobs?lane=acme", { name: "invoice" }),
    nameInBulk: await statusOf("/bulk?lane=acme", { jobs: [welcome(), { name: "invoice" }] }),
    lane: await statusOf("/jobs?lane=globex", welcome()),
    noLane: await statusOf("/jobs", welcome()),
    disguisedAsBulk: await statusOf("/jobs?lane=acme", { name: "invoice", jobs: [] }),
    flow: await statusOf("/jobs?lane=acme", { ...welcome(), children: [] }),
  }).toEqual({ name: 403, nameInBulk: 403, lane: 403, noLane: 403, disguisedAsBulk: 400, flow: 400 });
});
