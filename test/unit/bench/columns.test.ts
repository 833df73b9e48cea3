import { join } from "node:path";
import { expect, it } from "vitest";
import { skipReason } from "../../../bench/columns.ts";
import { REVISION } from "../../../src/protocol/revision.generated.ts";
import { tempFolder } from "../../support/temp-folder.ts";

it("measures a current module, skips a missing one and refuses an outdated one", () => {
  const folder = tempFolder({ current: `\0${REVISION}\0`, outdated: "0123456789abcdef" });
  const reasonFor = (file: string) => skipReason({ server: "module" }, join(folder, file));
  expect([reasonFor("current"), reasonFor("missing")]).toEqual([undefined, "run npm run build:native first"]);
  expect(() => reasonFor("outdated")).toThrow("out of date");
});
