/** A cluster that a client loses as a whole; a primary that dies and slots that move are tested in `../cluster/`. */

import { describe, it } from "vitest";
import { useCluster } from "../../support/server/use-server.ts";
import { cutFromAll } from "./cluster-case.ts";

describe("a cluster client", () => {
  const cluster = useCluster();

  it("reconnects from its seeds after losing all six nodes, and serves every queue", async () => {
    await cutFromAll(cluster(), 1500);
  }, 240_000);
});
