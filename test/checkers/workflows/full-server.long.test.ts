/** Generated workflows keep the rules on a full server, so no refusal undoes or kills one. */

import { expect, it } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { rounds } from "../../support/random/rounds.ts";
import { fullTarget } from "../guarantees/full-server/full-target.ts";
import { checkAll } from "./checker.ts";
import { randomPrograms } from "./current-build.ts";
import { EMITTING } from "./generator.ts";

const KINDS = [
  { kind: "random", choices: {} },
  { kind: "emitting", choices: EMITTING },
];
const LEVELS = ["below the ceiling", "above the ceiling"] as const;

it.for(KINDS.flatMap((kind) => LEVELS.map((level) => ({ ...kind, level }))))(
  "$kind workflows keep the rules $level",
  { timeout: 7_200_000 },
  async ({ choices, level }) => {
    const target = fullTarget(currentBuild(), level);
    await checkAll(randomPrograms(target, rounds(250), choices), target);
    expect(target.met).toEqual({ overdraft: true, refusalAboveCeiling: level === "above the ceiling" });
  },
);
