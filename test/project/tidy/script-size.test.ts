/**
 * A server compiles every script that it is sent, and a shared function that is linked with all its branches can
 * double one. `script-sizes.json` holds each script's bytes in the latest release, or when it was added. Raise a figure
 * only for a command that has gained a feature.
 */

import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { root } from "./repository.ts";

const GROWTH_MAX = 1.1;

it("no script is more than a tenth larger than its saved size", () => {
  const saved = JSON.parse(readFileSync(join(root, "test/project/tidy/script-sizes.json"), "utf8")) as Record<
    string,
    number
  >;
  const paths = readdirSync(join(root, "lua"), { recursive: true, encoding: "utf8" });
  const scripts = paths.filter((path) => path.endsWith(".lua"));
  const tooLarge = scripts.flatMap((path) => {
    const { size } = statSync(join(root, "lua", path));
    const most = Math.floor((saved[path] ?? 0) * GROWTH_MAX);
    return size > most ? [`${path} has ${size} bytes, and may have ${most}`] : [];
  });
  expect(tooLarge).toEqual([]);
  expect(Object.keys(saved).toSorted()).toEqual(scripts.toSorted());
});
