/** What the problems and the overview say during and after an outage. */

/* oxlint-disable typescript/no-unsafe-assignment, typescript/no-unsafe-member-access -- responses are untyped JSON */

import { expect, it } from "vitest";
import { pageOf } from "../../integrations/dashboard/page-of.ts";
import { fail, problemFixture } from "./problem-fixture.ts";

const fixed = (delay: string) => () => ({ attempts: 100, backoff: { type: "fixed", delay } });

it("new jobs do not hide the ones that have been failing for ten minutes", { tags: "slow" }, async () => {
  const { add, start, advance, only } = problemFixture();
  start({ call: fail });
  for (let minute = 0; minute < 11; minute++) {
    await add(110, "call", fixed("30m"));
    await advance(63_000);
  }
  expect((await only("retrying")).message).toMatch(/^About 1210 jobs named "call" are retrying/);
});

it.for([
  [149, ["retrying"]],
  [150, []],
] as const)("with 150 retrying jobs and %i completions, the problems are %j", { tags: "slow" }, async (row) => {
  const { add, start, advance, codes } = problemFixture();
  start({ call: ({ data }) => (data === "fine" ? undefined : fail()) });
  await add(150, "call", fixed("5m"));
  await advance("12m");
  await add(row[0], "call", () => ({}), "fine");
  await advance("20s");
  expect(await codes()).toEqual(row[1]);
});

it.each([
  [5, 4, "retrying"],
  [5, 5, "none"],
  [4, 0, "none"],
])("at once, the overview shows %i retrying jobs beside %i completions as %s", async (failing, fine, condition) => {
  const { add, start, advance, world } = problemFixture();
  start({ call: fail, fine() {} });
  await add(20, "fine");
  await advance("3m");
  await Promise.all([add(failing, "call", fixed("1h")), add(fine, "fine")]);
  await advance("45s");
  expect(await pageOf(world, undefined).get("overview")).toMatchObject({
    problems: [],
    isRetrying: condition === "retrying",
    queues: [{ condition }],
  });
});
