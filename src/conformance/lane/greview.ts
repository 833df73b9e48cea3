/** Scenarios for `GREVIEW`. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { TenantScene } from "../tenant-scene.ts";

const HOUR = { max: 1, duration: 3_600_000 };

export const greviewScenarios: readonly ScenarioDraft[] = [
  {
    name: "default_changed",
    contract: "Lanes that an earlier default limit or rate held back are released.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.set({ lanes: { concurrency: 1 } });
      await scene.add(...Array<string>(9).fill("a"));
      same((await scene.turn(9)).length, 1, "claims under a limit of 1");
      await scene.set({ lanes: { concurrency: 3 } });
      same((await scene.turn(9)).length, 2, "further claims under a limit of 3");
      await scene.set({ lanes: { concurrency: null, rate: HOUR } });
      same((await scene.turn(9)).length, 1, "claims under a rate of 1");
      await scene.set({ lanes: { rate: { ...HOUR, max: 3 } } });
      same((await scene.turn(9)).length, 2, "further claims under a rate of 3");
      await scene.set({ lanes: null });
      same([(await scene.turn(9)).length, await t.exists(t.key("meta"))], [3, false], "claims and settings after that");
    },
  },
];
