import { expect, it } from "vitest";
import { causeOf, groupByCause, hasCause } from "../../../../src/integrations/dashboard/failure-cause.ts";

const USERS = ["ada", "bob", "cy", "dee", "eve"];

it("groups errors that differ only in IDs, and keeps statuses apart", () => {
  expect(causeOf("S3 lost order 404 of a@b.test after 1.5s")).toBe(
    causeOf("S3 lost order 9f-c2 of c@d.test after 2.25s"),
  );
  expect(causeOf("HTTP 404")).not.toBe(causeOf("HTTP 503"));
});

it.each([
  [USERS.map((user) => `Can't find "${user}", it's gone`), [`Can't find "…", it's gone`]],
  [USERS.map((user) => `GET https://a.test/${user} failed`), ["GET https://a.test/… failed"]],
  [
    ["reading 'id'", "reading 'name'"],
    ["reading 'id'", "reading 'name'"],
  ],
  [["No user 'u17'", "No user 'ada'"], ["No user '…'"]],
])("groups %j as %j, and an action covers exactly the listed jobs", (errors, causes) => {
  const jobs = errors.map((error) => ({ error }));
  const groups = groupByCause(jobs);
  expect([...groups.keys()]).toEqual(causes);
  for (const [cause, members] of groups) expect(jobs.filter(({ error }) => hasCause(error, cause))).toEqual(members);
});
