/** Every cell of the table on the Guarantees page is tested by `deployments.long.test.ts`. */

import { expect, it } from "vitest";
import { readText } from "../../../project/tidy/repository.ts";
import { ROWS } from "./rows.ts";
import { OUTAGE, readTable, SETTINGS } from "./table.ts";

it("has a scenario for each row, a deployment for each column, and yes or no in each cell", () => {
  const table = readTable();
  expect([...table.keys()]).toEqual(Object.keys(ROWS));
  for (const cells of table.values()) {
    expect(Object.keys(cells)).toEqual([OUTAGE, ...Object.keys(SETTINGS)]);
    expect(Object.values(cells).filter((cell) => cell !== "yes" && cell !== "no")).toEqual([]);
  }
});

it("has a row for each guarantee on the page", () => {
  const covered = Object.values(ROWS).flatMap(({ guarantees }) => guarantees);
  const numbers = [...readText("docs/guide/guarantees.md").matchAll(/^(\d+)\. \*\*/gm)].map(([, number]) =>
    Number(number),
  );
  expect(numbers).toContain(1);
  expect(covered).toEqual(expect.arrayContaining(numbers));
});
