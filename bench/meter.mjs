/** Measures the CPU time of client and server, which depends far less on machine load than elapsed time does. */

import { readdirSync, readFileSync } from "node:fs";

/** Returns a process's CPU time in µs, or `undefined` outside Linux. */
export function processorUs(pid) {
  try {
    const folder = `/proc/${pid}/task`;
    let ns = 0;
    for (const thread of readdirSync(folder)) {
      ns += Number(readFileSync(`${folder}/${thread}/schedstat`, "utf8").split(" ", 1)[0]);
    }
    return ns / 1000;
  } catch {
    return undefined;
  }
}

/** Returns the ms that this thread has spent waiting for a core, or 0 outside Linux. */
export function waitedMs() {
  try {
    return Number(readFileSync(`/proc/self/task/${process.pid}/schedstat`, "utf8").split(" ", 2)[1]) / 1e6;
  } catch {
    return 0;
  }
}

/** Returns a function that reports jobs per second and CPU µs per job since now. `serverPid` 0 means no server. */
export function startMeter(serverPid) {
  const client = process.cpuUsage();
  const server = serverPid === 0 ? undefined : processorUs(serverPid);
  const startedAt = performance.now();
  return (jobs) => {
    const seconds = (performance.now() - startedAt) / 1000;
    const used = process.cpuUsage(client);
    const serverUs = server === undefined ? undefined : processorUs(serverPid);
    return {
      perSecond: jobs / seconds,
      clientUs: (used.user + used.system) / jobs,
      ...(serverUs === undefined ? {} : { serverUs: (serverUs - server) / jobs }),
    };
  };
}

/** Returns a function that reports the CPU µs since now of the processes that `listPids` returns at both times. */
export async function startProcessMeter(listPids) {
  const times = async () => new Map((await listPids()).map((pid) => [pid, processorUs(pid) ?? 0]));
  const before = await times();
  return async () =>
    (await times()).entries().reduce((sum, [pid, us]) => sum + Math.max(0, us - (before.get(pid) ?? 0)), 0);
}

/** Returns the IDs of PostgreSQL's processes: one for each connection, and those in the background. */
export async function backendsOf(client) {
  return (await client.query("SELECT pid FROM pg_stat_activity")).rows.map(({ pid }) => pid);
}

/** `share` is between 0 and 1. */
export function percentile(values, share) {
  const sorted = Float64Array.from(values).sort();
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}

/** A promise and what resolves it. */
export function signal() {
  let tell = () => {};
  const heard = new Promise((resolve) => {
    tell = resolve;
  });
  return { heard, tell };
}
