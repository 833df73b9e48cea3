/** `--encoding` on each command that reads a file or stdin. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { writeModule } from "../../../servers/integration/sandbox/sandboxed.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { setupStore } from "../store.ts";

const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le");
const REFUSAL = "is not UTF-8 text. Pass --encoding";

it("a payload on stdin is stored as it was saved, or not at all", async () => {
  const { run, queue } = setupStore();
  const input = [Buffer.from('"Pawe\xb3"', "latin1")];
  expect(await run(["add", "mail", "n", "-"], { input })).toMatchObject({
    code: 1,
    err: expect.stringContaining(REFUSAL),
  });
  await run(["add", "mail", "n", "-", "--encoding", "windows-1250"], { input });
  expect((await queue.getJobs("pending")).map((job) => job.data)).toEqual(["Paweł"]);
});

// Each input is wrong in a way that shows only once it is decoded, so no command starts its work.
it.each([
  ["send mail order-1 paid -", "```", "Markdown code fence"],
  ["ask mail order-1 status -", "```", "Markdown code fence"],
  ["complete-step mail order-1 charge -", "```", "Markdown code fence"],
  ["import -", "to,name", "does not start like an export"],
  ["serve --port 0 --password-file -", "\n", "the password, is empty"],
  ["dashboard --port 0 --password-file -", "\n", "the password, is empty"],
  ["http --port 0 --queue mail --token-file -", "\n", "the password, is empty"],
])("%s asks for the option, and uses it", async (line, text, complaint) => {
  const { run } = setupStore();
  const input = [utf16(text)];
  expect((await run(line.split(" "), { input })).err).toContain(REFUSAL);
  expect((await run([...line.split(" "), "--encoding", "utf-16le"], { input })).err).toContain(complaint);
});

it("check-replay reads an export in another encoding", { tags: "slow" }, async () => {
  const { run, queue } = setupStore();
  const path = join(tempFolder(), "mail.ndjson");
  await queue.add("welcome", {});
  await run(["export", "mail", "--out", path]);
  writeFileSync(path, utf16(readFileSync(path, "utf8")));
  const check = ["check-replay", "mail", writeModule("export default () => {};"), "--export", path];
  expect((await run(check)).err).toContain(REFUSAL);
  expect(await run([...check, "--encoding", "utf-16le"])).toMatchObject({ code: 0 });
});
