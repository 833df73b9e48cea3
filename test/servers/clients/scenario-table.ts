/** The scenarios that every client runs. */

import type { Scenario } from "./scenario.ts";
import { ADDRESSES } from "./scenarios/addresses.ts";
import { CALLED_JOBS } from "./scenarios/called-jobs.ts";
import { CHANGING_SERVERS } from "./scenarios/changing-servers.ts";
import { CRASHES } from "./scenarios/crashes.ts";
import { DEDUPLICATION } from "./scenarios/deduplication.ts";
import { DIFFERENCES } from "./scenarios/differences.ts";
import { FULL_SERVER } from "./scenarios/full-server.ts";
import { GENERATED } from "./scenarios/generated.ts";
import { OUTAGES } from "./scenarios/outages.ts";
import { OUTPUT } from "./scenarios/output.ts";
import { PRODUCERS } from "./scenarios/producers.ts";
import { RESULTS } from "./scenarios/results.ts";
import { RETENTION } from "./scenarios/retention.ts";
import { RETRIES } from "./scenarios/retries.ts";
import { RUNNING } from "./scenarios/running.ts";
import { STORES } from "./scenarios/stores.ts";
import { TOPOLOGIES } from "./scenarios/topologies.ts";
import { WAITS } from "./scenarios/waits.ts";

export const SCENARIOS: readonly Scenario[] = [
  ...RETRIES,
  ...CALLED_JOBS,
  ...RESULTS,
  ...CRASHES,
  ...FULL_SERVER,
  ...STORES,
  ...OUTAGES,
  ...RETENTION,
  ...RUNNING,
  ...WAITS,
  ...OUTPUT,
  ...PRODUCERS,
  ...DEDUPLICATION,
  ...TOPOLOGIES,
  ...CHANGING_SERVERS,
  ...ADDRESSES,
  ...DIFFERENCES,
  ...GENERATED,
];
