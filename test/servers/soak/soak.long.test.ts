/**
 * The soak test. `npm run soak` runs it for 30 minutes and prints its seed; `npm run test:long` runs a short version.
 *
 * `ECHOMQ_SOAK_SECONDS` sets the duration, and `ECHOMQ_SOAK_SEED` the faults.
 */

import { expect, it } from "vitest";
import { HEAP_GROWTH_MAX, SERVER_GROWTH_MAX, soak } from "./soak-run.ts";

const seconds = Number(process.env["ECHOMQ_SOAK_SECONDS"] ?? 60);
const seed = Number(process.env["ECHOMQ_SOAK_SEED"] ?? 1);

it(`accounts for every job through ${seconds} s of faults`, {
  timeout: seconds * 1000 + 600_000,
}, async () => {
  const say = (line: string) => console.log(`soak, seed ${seed}: ${line}`);
  say(`${seconds} s`);
  const result = await soak({ seconds, seed, say });
  const { added, completed, dead, repeated, faults, heapGrowthBytes, serverGrowthBytes } = result;
  const heap = `heap ${(heapGrowthBytes / 2 ** 20).toFixed(1)} MiB more, server ${Math.round(serverGrowthBytes / 1024)} KiB more`;
  say(`${added} in, ${completed} done, ${dead} dead, ${repeated} adds repeated, ${faults} faults, ${heap}`);
  expect({ seed, findings: result.findings, violations: result.violations }).toEqual({
    seed,
    findings: [],
    violations: [],
  });
  expect(added).toBeGreaterThan(seconds);
  expect(heapGrowthBytes).toBeLessThan(HEAP_GROWTH_MAX);
  expect(serverGrowthBytes).toBeLessThan(SERVER_GROWTH_MAX);
});
