/** The execution time of single protocol commands, without the network and the worker. */

import { countedOf } from "../wire.ts";

/** The names under which `INFO commandstats` counts our commands. */
export const COMMAND_NAMES = ["evalsha", "fcall", "emq.admit", "emq.enqueue", "emq.turn"];

const BATCHES = [
  { size: 1, calls: 200 },
  { size: 10, calls: 50 },
  { size: 100, calls: 10 },
];

const LEASE_MS = 600_000;

/**
 * Returns microseconds per call as the server counts them, or this process's CPU time for the embedded engine. It
 * claims as many jobs as it adds, so the queue's length does not change.
 */
export async function commands({ protocol }, { passes, serverPid, url }) {
  const usedUs = serverPid === 0 ? ownCpuUs : async () => (await countedOf(url, COMMAND_NAMES)).us;
  let held = [];
  const turn = async (want) => {
    held = await protocol.turn(held, { want, leaseMs: LEASE_MS });
  };
  const figures = {};
  // Pass 0 is warm-up.
  for (let pass = 0; pass <= passes; pass++) {
    const measure = async (name, calls, call) => {
      const before = await usedUs();
      for (let at = 0; at < calls; at++) await call();
      figures[name] = pass === 0 ? 0 : figures[name] + ((await usedUs()) - before) / calls / passes;
    };
    for (const { size, calls } of BATCHES) {
      await measure(`ADMIT ${size}`, calls, () => protocol.admit(size));
      // The first and last calls are not measured, because they only claim or only acknowledge.
      await turn(size);
      await measure(`TURN ${size}+${size}`, calls - 1, () => turn(size));
      await turn(0);
    }
  }
  return figures;
}

function ownCpuUs() {
  const { user, system } = process.cpuUsage();
  return user + system;
}
