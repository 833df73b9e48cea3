/** Real-looking errors with random IDs are neither merged nor split, however their jobs come in pages. */

import { expect, it } from "vitest";
import { errorText } from "../../../../src/core/support/error-text.ts";
import type { Candidate } from "../../../../src/features/search/job-summary.ts";
import { hasCause, mergeCauses } from "../../../../src/integrations/dashboard/failure-cause.ts";
import { failureCause } from "../../../../src/integrations/dashboard/failure-group.ts";
import { TextRedactor } from "../../../../src/integrations/dashboard/text-redactor.ts";
import { createRandom } from "../../../../src/integrations/testing/test-ports.ts";
import { SEED } from "../../../support/random/seed.ts";
import { providerErrors } from "./provider-errors.ts";

const redactor = new TextRedactor({ authorize: () => true });

it.each(["Stripe", "PostgreSQL", "Prisma", "Twilio", "fetch"])("each error of %s is one group", (provider) => {
  const random = createRandom(SEED);
  const kinds = providerErrors(random)[provider]!;
  const jobs = kinds.flatMap((make, kind) =>
    Array.from({ length: random() < 0.5 ? 3 : 20 }, () => {
      const failure = { job: {}, lastError: errorText(make()) } as Candidate;
      return { kind, cause: failureCause(failure, redactor), count: 1, page: Math.floor(random() * 3) };
    }),
  );
  const pages = [...Map.groupBy(jobs, ({ page }) => page).values()].flatMap((page) => mergeCauses(page));
  const groups = mergeCauses(pages.map((group) => ({ ...group, count: group.members.length })));
  const found = groups.map(({ cause, members }) => ({
    name: cause.join(""),
    jobs: members.flatMap((each) => each.members),
  }));
  const namesOf = (kind: number) =>
    found.filter((group) => group.jobs.some((job) => job.kind === kind)).map(({ name }) => name);
  expect({ split: kinds.map((_, kind) => namesOf(kind)).filter((names) => names.length > 1) }).toEqual({ split: [] });
  expect({
    merged: found.filter((group) => new Set(group.jobs.map(({ kind }) => kind)).size > 1).map(({ name }) => name),
  }).toEqual({ merged: [] });
  for (const group of found)
    expect(jobs.filter(({ cause }) => hasCause(cause, group.name))).toHaveLength(group.jobs.length);
});
