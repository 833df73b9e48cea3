/** The HTTP API reads history, and its actions do not need it. */

import { expect, it } from "vitest";
import { createHttpApi, type HttpApiOptions, laneKey } from "../../../../src/integrations/http/index.ts";
import { readsFixture } from "../../features/history/reads-fixture.ts";

function setup(options: Partial<HttpApiOptions> = {}) {
  const fixture = readsFixture();
  const { world, shop } = fixture;
  const api = createHttpApi({
    queues: [shop],
    connection: world.connection,
    authorize: () => true,
    logger: world.logger,
    ...options,
  });
  async function call(path: string, body?: object) {
    const post = body && {
      method: "POST",
      body: JSON.stringify(body),
      headers: { "content-type": "application/json" },
    };
    const response = await api.fetch(new Request(`http://localhost/queues/shop/jobs/${path}`, post));
    const text = await response.text();
    const json = (text.startsWith("{") ? JSON.parse(text) : {}) as { endings: { sequence: number }[] };
    return { ...json, status: response.status, text };
  }
  return { ...fixture, call };
}

it("reads and watches a past job, and pages through its endings", async () => {
  const { run, call, archive } = setup();
  const first = await run("bad", { jobId: "o" });
  await archive();
  const second = await run("run", { jobId: "o" }, 7);
  expect(await call(first)).toMatchObject({ status: 200, state: "dead", error: "no carrier" });
  expect(await call("o")).toMatchObject({ id: second, result: 7 });
  expect((await call(`${second}/events`)).text).toContain('"completed"');
  const { endings } = await call("o/endings");
  expect(endings).toMatchObject([
    { ending: "dead", job: { id: first } },
    { ending: "completed", job: { result: 7 } },
  ]);
  expect((await call(`o/endings?before=${endings[1]!.sequence}`)).endings).toEqual([endings[0]]);
  for (const path of ["o/endings?before=0", "o/endings?before=x", "o/endings?before=1&before=2", "o?before=1"])
    expect(await call(path), path).toMatchObject({ status: 400 });
});

it("a lane sees only its own past jobs", async () => {
  const { run, call } = setup();
  const id = await run("run", { lane: "acme", jobId: laneKey("acme", "o") });
  for (const name of [id, "o"]) {
    expect((await call(`${name}/endings?lane=acme`)).endings).toHaveLength(1);
    expect((await call(`${name}/endings?lane=zeta`)).endings).toEqual([]);
    expect([(await call(`${name}?lane=acme`)).status, (await call(`${name}?lane=zeta`)).status]).toEqual([200, 404]);
  }
});

it("without the database, a read that needs it gets 503, and an action works as without history", async () => {
  const { run, call, archive } = setup({ history: "sqlite:/missing/history.db" });
  const id = await run("run", { lane: "acme", jobId: laneKey("acme", "o") });
  await archive();
  for (const path of [id, `${id}/endings`])
    expect(await call(path)).toMatchObject({ status: 503, code: "history_unavailable" });
  expect(await call(`${id}/cancel`, {})).toMatchObject({ status: 404 });
  expect(await call("o/messages?lane=acme", { name: "go", data: {} })).toMatchObject({ status: 404 });
});
