/** Says when a schedule that follows the calendar runs, which its interval alone does not. */

import { calendarInterval } from "./cron/calendar-interval.ts";
import type { JobSchedulerInfo } from "./job-scheduler.ts";

/** Every month has this many days. */
const DAYS_MIN = 28;

/** Such as `on day 15 at 09:00`, in the schedule's time zone; `undefined` for any other schedule. */
export function localTimeText({ every, localStart }: JobSchedulerInfo): string | undefined {
  const interval = calendarInterval(every);
  if (interval === undefined || localStart === undefined) return undefined;
  const start = new Date(`${localStart}Z`);
  const time = `at ${localStart.slice(11).replace(/:00$/, "")}`;
  const on = (parts: Intl.DateTimeFormatOptions) =>
    `on ${start.toLocaleDateString("en", { ...parts, timeZone: "UTC" })} ${time}`;
  if (interval.days > 0) return interval.days % 7 === 0 ? on({ weekday: "long" }) : time;
  if (interval.months % 12 === 0) return on({ month: "long", day: "numeric" });
  const day = start.getUTCDate();
  return `on day ${day}${day > DAYS_MIN ? " or the month's last day" : ""} ${time}`;
}
