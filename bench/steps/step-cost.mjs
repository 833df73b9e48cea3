/** The cost of a step in short and long workflows. Each length runs the same number of steps in total. */

import { startRemote } from "./remote.mjs";
import { median, ratio, table, whole } from "./table.mjs";

export async function stepCost(valkey, { rounds, lengths }) {
  const options = { valkeyUrl: valkey.url, valkeyPid: valkey.pid, concurrency: 1 };
  const remote = await startRemote("system/echomq.mjs", options);
  const measure = (steps) => remote.call("costPerStep", { steps, workflows: lengths.at(-1) / steps });
  const samples = lengths.map(() => []);
  try {
    await measure(lengths[0]);
    for (let round = 0; round < rounds; round++) {
      for (const [at, steps] of lengths.entries()) samples[at].push(await measure(steps));
    }
  } finally {
    await remote.stop();
  }
  const costs = samples.map((readings) => ({
    elapsedUs: median(readings.map(({ perSecond }) => 1e6 / perSecond)),
    clientUs: median(readings.map(({ clientUs }) => clientUs)),
    serverUs: median(readings.map(({ serverUs }) => serverUs)),
  }));
  const rows = costs.map(({ elapsedUs, clientUs, serverUs }, at) => [
    `${whole(lengths[at])} steps`,
    ...[clientUs, serverUs, elapsedUs].map(whole),
    ratio(elapsedUs, costs[0].elapsedUs),
  ]);
  return `${table(["µs per step in a workflow of", "Client CPU", "Server CPU", "Elapsed", "Relative"], rows)}

Each row runs ${whole(lengths.at(-1))} steps, one at a time, and includes adding and completing the jobs.`;
}
