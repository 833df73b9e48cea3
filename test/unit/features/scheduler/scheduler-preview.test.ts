/** The next runs of a scheduler that no worker has served, and the local time of one that follows the calendar. */

/* oxlint-disable typescript/no-unsafe-assignment, typescript/no-unsafe-member-access -- responses are untyped JSON */

import { expect, it } from "vitest";
import { pageOf } from "../../integrations/dashboard/page-of.ts";
import { problemFixture } from "../health/problem-fixture.ts";

const at = (hour: number) => Date.UTC(2030, 2, 1, hour);

async function overdue(options: object = {}) {
  const fixture = problemFixture();
  await fixture.queue.upsertJobScheduler("sync", { pattern: "0 * * * *", ...options });
  await fixture.advance("5h");
  await fixture.advance("30m");
  return fixture;
}

it.each([
  [{}, [5, 6, 7]],
  [{ missed: "skip" }, [6, 7, 8]],
  [{ missed: { all: 2 } }, [4, 5, 6]],
  [{ limit: 2 }, [5, 6]],
  [{ endDate: at(3) }, [3]],
  [{ endDate: at(3), missed: "skip" }, []],
])("with %j, a preview has the runs that a worker then adds: those of the hours %j", async (options, hours) => {
  const { queue, start, advance } = await overdue(options);
  expect((await queue.previewJobScheduler("sync", 3)).map(Number)).toEqual(hours.map(at));
  let runs = 0;
  start({ sync: () => void runs++ }, { heartbeatInterval: "1m" });
  await advance("45m");
  expect(runs).toBe(hours.filter((hour) => hour <= 6).length);
});

it("the dashboard tells an overdue run from the next ones, and can skip it", async () => {
  const { world, queue } = await overdue();
  const { get, post } = pageOf(world, "work");
  const [row] = (await get("schedulers")).rows;
  expect(row).toMatchObject({ overdueAt: at(1), next: [at(6), at(7)] });
  await post("changeScheduler", { id: "sync", change: "skip", intent: { id: "request-1", seen: row.seen } });
  expect((await queue.getJobScheduler("sync"))?.info.skipped.count).toBe(1);
});

it.each([
  ["1 month", "2030-03-31T02:30", "on day 31 or the month's last day at 02:30"],
  ["3 months", "2030-03-28T23:30Z", "on day 29 or the month's last day at 00:30"],
  ["1 month", "2030-03-28T09:00:30", "on day 28 at 09:00:30"],
  ["1 year", "2030-04-15T09:00", "on April 15 at 09:00"],
  ["2 weeks", "2030-04-15T09:00", "on Monday at 09:00"],
  ["3 days", "2030-04-15T09:00", "at 09:00"],
])("a schedule of %s from %s runs %s", async (every, startDate, text) => {
  const { world, cli, queue } = problemFixture();
  await queue.upsertJobScheduler("bill", { every, startDate, tz: "Europe/Berlin" } as never);
  expect((await pageOf(world, "work").get("schedulers")).rows).toMatchObject([{ localTime: text }]);
  expect((await cli("repeat", "list", "work")).out).toContain(`every ${every} ${text} Europe/Berlin`);
});
