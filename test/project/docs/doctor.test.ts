/** The doctor page explains every finding that the doctor can report. */

import { expect, it } from "vitest";
import { FINDINGS } from "../../../src/features/doctor/finding.ts";
import { readText } from "../tidy/repository.ts";

it("docs/operate/doctor.md lists a problem and a repair for every finding code", () => {
  const rows = [...readText("docs/operate/doctor.md").matchAll(/^\| `([a-z]+-[a-z]+)` \| (.+) \| (.+) \|$/gm)];
  expect(rows.map(([, code]) => code)).toEqual(Object.keys(FINDINGS));
});
