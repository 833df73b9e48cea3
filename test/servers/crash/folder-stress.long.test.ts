/** As folder.long.test.ts, for many more lives. */

import { afterAll, beforeAll, expect, it } from "vitest";
import { rounds } from "../../support/random/rounds.ts";
import { type BuiltChild, buildChild } from "./build-child.ts";
import { liveAndDie } from "./folder-lives.ts";

const LIVES = rounds(2000);

let child: BuiltChild;

beforeAll(async () => {
  child = await buildChild();
});

afterAll(() => child?.remove());

it(`folders survive ${LIVES} kills during writes`, async () => {
  const { killed, added, ended } = await liveAndDie({ child, lives: LIVES, seed: 1000 });
  expect(killed).toBe(LIVES);
  expect(added).toBeGreaterThan(10 * LIVES);
  expect(ended).toBeGreaterThan(5 * LIVES);
}, 1_800_000);
