/** Groups recent dead jobs by cause. */

import { groupByCause } from "../failure-cause.ts";
import { endpoint, OPTIONAL_TEXT } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

const QUEUES_MAX = 20;
const JOBS_MAX = 2000;
const GROUPS_MAX = 100;

/** Examines the newest dead jobs of the queues that have the most. */
export const failures = endpoint({ queue: OPTIONAL_TEXT }, async (services, input) => {
  const failing = (await samplesOf(services, input.queue))
    .filter(({ counts }) => counts.dead > 0)
    .sort((a, b) => b.counts.dead - a.counts.dead);
  const chosen = failing.slice(0, QUEUES_MAX);
  const limit = Math.min(1000, Math.floor(JOBS_MAX / chosen.length));
  const groups = [];
  let examined = 0;
  for (const { name } of chosen) {
    const { jobs } = await (await services.directory.get(name)).searchJobs({ state: "dead" }, { limit, from: "last" });
    examined += jobs.length;
    for (const [cause, members] of groupByCause(jobs.map((job) => services.redactor.summary(job)))) {
      const names = [...new Set(members.map((job) => job.name))].slice(0, 3);
      const [latest] = members;
      if (latest !== undefined) groups.push({ queue: name, cause, count: members.length, names, latest });
    }
  }
  return {
    examined,
    total: failing.reduce((sum, { counts }) => sum + counts.dead, 0),
    groupCount: groups.length,
    groups: groups.sort((a, b) => b.count - a.count).slice(0, GROUPS_MAX),
  };
});
