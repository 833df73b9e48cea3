/** The Failures page counts every dead job, within a budget. The jobs are written directly, which is faster. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- responses are untyped JSON */

import { expect, it, vi } from "vitest";
import { type CensusLimits, DeadCensus } from "../../../../src/integrations/dashboard/dead-census.ts";
import type { DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import { TextRedactor } from "../../../../src/integrations/dashboard/text-redactor.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { Patient } from "../../features/doctor/damage.ts";
import { pageOf } from "./page-of.ts";

const NOW = Date.parse("2030-03-01T00:00:00.000Z");

function setup(options: Partial<DashboardOptions> = {}) {
  const ports = createTestPorts({ now: NOW });
  const engine = new EmbeddedEngine({ ports });
  const stores = { q: new Patient(engine, "q"), r: new Patient(engine, "r") };
  let count = 0;
  /** Three jobs die in each millisecond. */
  async function kill(error: string, fields: Record<string, string> = {}, queue: "q" | "r" = "q") {
    const at = NOW - 100_000 + Math.floor(count++ / 3);
    const id = await stores[queue].row({
      state: "dead",
      attempts: "1",
      last_error: error,
      finished_at: `${at}`,
      ...fields,
    });
    await stores[queue].put("dead", at, id);
    return id;
  }
  const { get, post, bulk } = pageOf({ connection: engine }, undefined, { queues: ["q", "r"], ...options });
  return {
    engine,
    kill,
    get,
    post,
    bulk,
    clock: ports.clock,
    censusOf: (limits: Partial<CensusLimits>) =>
      new DeadCensus(engine, new TextRedactor({ authorize: () => true }), {
        jobs: 1e6,
        bytes: 1e9,
        tallies: 1000,
        ...limits,
      }),
    async killMany(length: number, errorOf: (n: number) => string, queue: "q" | "r" = "q") {
      for (let n = 0; n < length; n++) await kill(errorOf(n), {}, queue);
    },
    async groups(): Promise<Record<string, number>> {
      ports.clock.shift(2000);
      return Object.fromEntries((await get("failures")).groups.map(({ cause, count: size }) => [cause, size]));
    },
  };
}

it("counts every dead job once, and then reads only what has changed", async () => {
  const { engine, kill, killMany, groups, post } = setup();
  const rare = await kill("Error: rare");
  await killMany(2099, (n) => `Error: Stripe responded ${n < 1100 ? 503 : 402} for order ${n}`);
  const stripe = { "Error: Stripe responded 503 for order ⋯": 1100, "Error: Stripe responded 402 for order …": 999 };
  expect(await groups()).toEqual({ ...stripe, "Error: rare": 1 });
  await post("changeJob", { queue: "q", id: rare, change: "remove" });
  await killMany(4, () => "Error: new");
  const commands = vi.spyOn(engine, "command");
  const jobReads = () => commands.mock.calls.filter(([parts]) => parts.includes("last_error")).length;
  expect(await groups()).toEqual({ ...stripe, "Error: new": 4 });
  expect(jobReads()).toBeLessThan(200);
  commands.mockClear();
  expect(await groups()).toEqual({ ...stripe, "Error: new": 4 });
  expect(jobReads()).toBe(0);
});

it("counts a job that dies in the same millisecond as the last one counted, or in the next", async () => {
  const { kill, groups } = setup();
  for (const count of [1, 2, 3, 4]) {
    await kill("Error: down");
    expect(await groups()).toEqual({ "Error: down": count });
  }
});

it("a group's actions reach the jobs that it counts, and no cancelled job", async () => {
  const { kill, groups, get, bulk } = setup();
  for (const line of ["card declined", "card declined", "key revoked"])
    await kill(`Error: Payment failed\n${line}\n    at pay (/app/pay.js:1:2)`);
  await kill("enough", { cancel: "enough" });
  await kill("enough", { cancel: "enough", clean_up: "failed" });
  await kill("deadline exceeded", { cancel: "deadline exceeded" });
  const declined = "Error: Payment failed — card declined";
  const others = { "Error: Payment failed — key revoked": 1, enough: 1, "deadline exceeded": 1 };
  expect(await groups()).toEqual({ [declined]: 2, ...others });
  const dead = { queue: "q", state: "dead" };
  for (const [cause, count] of Object.entries(others))
    expect(await get("count", { ...dead, cause })).toMatchObject({ count });
  expect(await bulk({ ...dead, cause: declined, change: "remove" })).toMatchObject({ count: 2 });
  expect(await groups()).toEqual(others);
});

it("redaction hides the later lines of an error", async () => {
  const { kill, get } = setup({ redactText: true });
  await kill("Error: Payment failed\nsecret");
  const pages = [await get("failures"), await get("jobs", { queue: "q" })];
  expect([pages[0].total, pages[1].jobs.length]).toEqual([1, 1]);
  expect(JSON.stringify(pages)).not.toContain("secret");
});

it.each([{ jobs: 100 }, { bytes: 1000 }])("all queues and requests share a budget of %j", async (limits) => {
  const { killMany, censusOf, clock } = setup();
  for (const queue of ["q", "r"] as const) await killMany(260, () => "Error: down", queue);
  const census = censusOf(limits);
  const progress = async (...names: string[]) =>
    (await census.count(names)).map(({ size, isCounting }) => `${size}${isCounting ? "+" : ""}`).join();
  expect(await Promise.all([progress("q", "r"), progress("r")])).toEqual(["250+,0+", "0+"]);
  clock.shift(2000);
  expect(await progress("q", "r")).toBe("260,250+");
  clock.shift(2000);
  expect(await progress("q", "r")).toBe("260,260");
});

it("keeps the largest groups if there are too many causes, and counts the rest", async () => {
  const { killMany, censusOf } = setup();
  await killMany(30, (n) => `Error: no user "${"x".repeat(n + 1)}"`);
  await killMany(20, (n) => `Error: ${"y".repeat(n + 1)} is unknown`);
  const [count] = await censusOf({ tallies: 5 }).count(["q"]);
  expect(count?.tallies.map((tally) => tally.count)).toEqual([30, 1, 1, 1, 1]);
  expect(count).toMatchObject({ size: 50, ungrouped: 16, isCounting: false });
});
