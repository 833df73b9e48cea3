/** Runs many flows on three primaries and kills their workers and relays. The regular test uses only one seed. */

import { expect, test } from "vitest";
import { rounds } from "../../support/random/rounds.ts";
import { useCluster } from "../../support/server/use-server.ts";
import { KilledFlows } from "./killed-flows.ts";
import { queueNames } from "./queue-names.ts";

const SEEDS = Array.from({ length: rounds(10) }, (_, index) => index + 103);

const cluster = useCluster();

test.each(SEEDS)(
  "flows end in the state that their children imply when processes are killed (seed %i)",
  async (seed) => {
    const queues = queueNames(`flow-${seed}`);
    const killed = new KilledFlows({ connection: cluster().url, queues, seed, flows: 40, kills: 12 });
    await killed.run();
    expect(killed.kills).toBe(12);
    expect(await killed.clean()).toEqual([]);
  },
);
