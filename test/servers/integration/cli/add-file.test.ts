/** `echomq add --file` from the built package, which loads the CommonJS build of the CSV parser. */

import { join } from "node:path";
import { expect, it } from "vitest";
import { tempFolder } from "../../../support/temp-folder.ts";
import { writeModule } from "../sandbox/sandboxed.ts";
import { ToolProcess } from "./tool-process.ts";

const DEFINITIONS = `
import { defineQueue } from "echomq";
const validate = (value) => (value.to ? { value } : { issues: [{ message: "is missing", path: ["to"] }] });
const data = { "~standard": { version: 1, vendor: "test", validate } };
export const mail = defineQueue("mail", { jobs: { send: { data } } });`;

it.each([
  ["quoted.csv", '"to","name"\n"ada","Lovelace, Ada"\n', 0, "added  1 jobs"],
  ["unclosed.csv", 'to,name\nada,"Ada\nbob,"Bob"\n', 2, "row 2 has a stray quote"],
  ["header.csv", "To,name\nada,Ada\n", 2, 'The columns are "To", "name"'],
  ["array.json", '[{"to":"ada"}]', 2, "pass --format json"],
])("reads or explains %s", { tags: "slow" }, async (name, text, code, output) => {
  const folder = tempFolder({ [name]: text });
  const args = ["add", "mail", "send", "--file", join(folder, name), "--definitions", writeModule(DEFINITIONS)];
  const tool = new ToolProcess(args, { ECHOMQ_URL: `file:${join(folder, "jobs")}` });
  expect(await tool.ended).toMatchObject({ code });
  expect(tool.out + tool.err).toContain(output);
});
