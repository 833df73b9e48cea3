/** The Python client's README lists exactly the differences that the scenarios accept. */

import { expect, it } from "vitest";
import { readText } from "../../project/tidy/repository.ts";
import { SCENARIOS } from "./scenario-table.ts";

const differing = SCENARIOS.filter(({ python }) => python !== undefined);

it("the README's table has one row for each accepted difference", () => {
  const [, section = ""] = /^## Differences from Node\.js$(.*?)^## /ms.exec(readText("clients/python/README.md")) ?? [];
  const [_heading, _rule, ...rows] = [...section.matchAll(/^\| (.+?) \|/gm)].map(([, title]) => title);
  expect(rows).toEqual(differing.map(({ python }) => python!.row));
});

it.for(differing)("Python differs from Node.js in: $title", ({ expected, python }) => {
  expect(python!.expected).not.toEqual(expected);
});
