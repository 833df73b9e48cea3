import * as fc from "fast-check";
import { expect, it } from "vitest";
import { causeOf, hasCause, mergeCauses } from "../../../../src/integrations/dashboard/failure-cause.ts";

const times = (length: number, make: (at: number) => string) => Array.from({ length }, (_, at) => make(at));
const word = (at: number) => `a${String.fromCharCode(97 + at)}`;
const jobsOf = (errors: string[]) => errors.map((error) => ({ cause: causeOf(error), count: 1 }));

it.each([
  [undefined, "No error was recorded"],
  ["", "No error was recorded"],
  ["status: 503 from 10.20.30.40 at 12:30:59", "status: 503 from … at …"],
  ["order 4041 took 404 ms at db:5432", "order … took … ms at db:5432"],
  ["order A12, orderId=7 and id: aBCDx cost $12.50", "order …, orderId=… and id: … cost $…"],
  ["mail to ada.l+x@example.test bounced on 2030-01-31T10:00:00.123Z", "mail to … bounced on …"],
  ["lost x7k2m9p4q1, QxZkWrTbNvPm and req_AbcdEfghIjklmo", "lost …, … and …"],
  ["request id: zqdejtqqnxbzahwh, id verification", "request id: …, id verification"],
  ["Key (id)=(404), host 8Zx/q+Lm2Pw9/AbCdEf+GhIjKl==", "Key (id)=(…), host …"],
  ["InvalidAMIID.NotFound in getUserByID", "InvalidAMIID.NotFound in getUserByID"],
  ["Cannot load order: 23505, or user 404", "Cannot load order: 23505, or user 404"],
  ["a literal ⋯", "a literal …"],
])("the cause of %j is %j", (error, cause) => {
  expect(causeOf(error).join("")).toBe(cause);
});

it("a long message is cut, and still differs by its end, but not by the length of its IDs", () => {
  const name = (order: number, end: string) => causeOf(`order ${order} ${"x ".repeat(900)}${end} 1.5s`).join("");
  expect(name(7, "declined")).toBe(name(7_000_000, "declined"));
  expect(name(7, "declined")).not.toBe(name(7, "timeout"));
  expect(name(7, "declined").length).toBeLessThan(520);
});

it.each([
  ["17 numbers", times(17, (n) => `Widget ${1000 + n} is bad`), 1],
  ["16 numbers", times(16, (n) => `Widget ${1000 + n} is bad`), 16],
  ["numbers that repeat", times(200, (n) => `Twilio ${21_600 + (n % 40)}`), 40],
  ["over 100 numbers that repeat", times(303, (n) => `Widget ${1000 + (n % 101)} is bad`), 1],
  ["statuses", times(40, (n) => `Got ${400 + n}`), 40],
  ["numbers that include statuses", times(40, (n) => `Widget ${380 + n} is bad`), 1],
  ["a status after a colon, beside data", [...times(20, (n) => `Failed: ${1000 + n}`), "Failed: 503"], 2],
  ["codes beside data", times(40, (n) => `Twilio ${21_600 + (n % 2)} for widget ${1000 + n}`), 2],
  ["labelled codes", times(20, (n) => `SQLSTATE ${23_500 + n}`), 20],
  ["numbers after a verb", times(20, (n) => `It responded with ${1000 + n}`), 20],
  ["codes in brackets", times(20, (n) => `Not sent (${21_600 + n})`), 20],
  ["codes with a letter", times(20, (n) => `Query failed: P${2000 + n}`), 20],
  ["quoted codes", times(20, (n) => `Declined: "no_${word(n)}"`), 20],
  ["codes in JSON", times(20, (n) => `{"code":"${word(n)}"}`), 20],
  ["quoted names", times(17, (n) => `Can't find "${word(n)}", it's gone`), 1],
  ["paths", times(17, (n) => `GET https://a.test/${word(n)} failed`), 1],
  ["hosts", times(17, (n) => `getaddrinfo ENOTFOUND ${word(n)}.test`), 1],
  ["a rare ID that reads like words", [...times(17, () => "Lost tx_QxZkWrTbNvPm"), "Lost tx_AbcdEfghIJKl"], 1],
])("groups %s, and an action covers exactly the listed jobs", (_, errors, count) => {
  const jobs = jobsOf(errors);
  const groups = mergeCauses(jobs);
  expect(groups).toHaveLength(count);
  for (const { cause, members } of groups)
    expect(jobs.filter((job) => hasCause(job.cause, cause.join("")))).toHaveLength(members.length);
});

it("groups that were merged batch by batch still have exactly the jobs that an action reaches", async () => {
  const value = fc.oneof(fc.constantFrom("503", "7", "…", "⋯", "ada", "error", '"bob"', "'404'"), fc.nat(9999));
  const error = fc.tuple(value, fc.constantFrom(" ", " status ", ":", " http://a/"), value).map((all) => all.join(""));
  const check = (batches: string[][]) => {
    const groups = batches.flatMap((batch) => mergeCauses(jobsOf(batch)));
    const jobs = jobsOf(batches.flat());
    for (const { cause, members } of mergeCauses(groups.map((group) => ({ ...group, count: group.members.length }))))
      expect(jobs.filter((job) => hasCause(job.cause, cause.join("")))).toHaveLength(
        members.flatMap((each) => each.members).length,
      );
  };
  await fc.assert(fc.property(fc.array(fc.array(error, { minLength: 100, maxLength: 120 }), { maxLength: 3 }), check), {
    numRuns: 5,
  });
});
