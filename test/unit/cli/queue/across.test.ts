/** `echomq across`. */

import { expect, it } from "vitest";
import { tenantsFixture } from "../../features/across/tenants-fixture.ts";
import { type RunOptions, run } from "../run.ts";
import { lasting } from "../store.ts";

async function setup() {
  const fixture = tenantsFixture();
  const { world, queue, payments } = fixture;
  for (const tenant of ["acme", "globex"]) {
    await queue.add("mail", { tenant });
    await world.queue(payments).add("refund", { tenant });
  }
  const cli = (line: string, options?: RunOptions) =>
    run(["across", ...line.split(" ")], {
      env: { ECHOMQ_URL: "valkey://store" },
      openEngine: ({ logger }) => lasting(world.connection, logger),
      ...options,
    });
  return { ...fixture, cli };
}

it("lists a tenant's jobs, up to a limit", async () => {
  const { cli } = await setup();
  expect((await cli("list --tag t:acme")).out).toMatch(/^payments {2}JOB\w+ {2}pending {2}refund\nshop .* mail\n$/);
  expect((await cli("list --lane acme --lane globex --queue shop")).out).toMatch(/^(?:shop .*\n){2}$/);
  expect((await cli("list --lane initech")).out).toBe("no jobs\n");
  const { out, err } = await cli("list --lane acme --limit 1 --json");
  expect(JSON.parse(out)).toMatchObject({ jobs: [{ queueName: "payments", lane: "acme" }], hasMore: true });
  expect(err).toContain("--limit");
  expect(JSON.parse((await cli("list --lane acme --limit 2 --json")).out)).toMatchObject({ hasMore: false });
});

it("pauses and resumes a lane", async () => {
  const { cli, queue } = await setup();
  const isPaused = async () => (await queue.lane("acme").counts()).isPaused;
  expect([(await cli("pause --lane acme")).out, await isPaused()]).toEqual(["paused\n", true]);
  expect([(await cli("resume --lane acme")).out, await isPaused()]).toEqual(["resumed\n", false]);
});

it.each([
  ["erase --yes", 2, "specify --tag"],
  ["erase --tag  --yes", 2, "tag"],
  ["erase --tag t:acme", 2, "--yes"],
  ["cancel --tag t:acme", 2, "--yes"],
  ["cancel --tag t:acme --yes --force", 2, "only to erase"],
  ["pause --tag t:acme", 2, "Only whole lanes"],
  ["erase --tag t:acme --yes --queue shops", 1, 'did you mean "shop"'],
])("%s changes nothing", async (line, code, text) => {
  const { cli, queue } = await setup();
  expect(await cli(line)).toMatchObject({ code, err: expect.stringContaining(text) });
  expect(await queue.count()).toBe(2);
});

it.each([
  ["cancel", "cancelled 2 jobs\n"],
  ["erase", "erased 2 jobs, the history of 0 jobs and 0 schedulers\n"],
])("%s asks first", async (action, text) => {
  const { cli, queue } = await setup();
  expect([(await cli(`${action} --tag t:acme`, { answer: "n" })).code, await queue.count()]).toEqual([1, 2]);
  expect([(await cli(`${action} --tag t:acme`, { answer: "y" })).out, await queue.count()]).toEqual([text, 1]);
});

it("reports what it spares, could not check, has left and gives up", async () => {
  const { world, cli, start, order } = await setup();
  start();
  await order({ tenant: "acme", refund: "job" });
  await cli("cancel --tag t:acme --yes");
  await world.advance(10);
  const { id } = await world.queue("shop").add("mail", { tenant: "globex" }, { delay: "1d" });
  expect((await cli("cancel --tag t:acme --yes")).err).toMatch(/Could not check.*definition.*\n.*spared one job/);
  await world.queue("shop").remove(id);
  const refused = await cli("erase --tag t:acme --yes --timeout 0 --json");
  const details = { left: [{ queueName: "payments", reason: "owed" }] };
  expect([refused.code, JSON.parse(refused.out)]).toMatchObject([1, { error: { code: "not_erased", details } }]);
  const { code, out, err } = await cli("erase --tag t:acme --yes");
  expect([code, out, err]).toEqual([1, expect.stringMatching(/^payments .* owed\n$/), expect.stringContaining("left")]);
  const forced = await cli("erase --tag t:acme --yes --force --json");
  expect(JSON.parse(forced.out)).toMatchObject({ erase: { jobs: 1, givenUp: [{ queueName: "payments" }] } });
  expect(forced.err).toContain("whose clean-up is still owed");
});
