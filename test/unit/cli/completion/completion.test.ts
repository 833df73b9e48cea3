/** Completion scripts: the one for bash by sourcing it, the others by what they must hold. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { tempFolder } from "../../../support/temp-folder.ts";
import { run, runJson } from "../run.ts";
import { completeInBash } from "./complete-in-bash.ts";

const COMMANDS =
  "add work queues counts jobs list dead job logs lanes repeat result retry promote delay priority cancel remove pause resume limit weight order drain clean obliterate doctor ping fence".split(
    " ",
  );

async function setupBash() {
  const folder = tempFolder();
  const path = join(folder, "completion.bash");
  writeFileSync(path, (await run(["completion", "bash"])).out);
  return { folder, complete: (...words: string[]) => completeInBash(path, words, folder) };
}

describe("completion bash", () => {
  it("offers every command", async () => {
    const { complete } = await setupBash();
    expect(complete("")).toEqual(expect.arrayContaining(COMMANDS));
    expect(complete("re")).toEqual(["relay", "result", "repeat", "retry", "remove", "resume"]);
  });

  it("offers the options of the typed command", async () => {
    const { complete } = await setupBash();
    expect(complete("retry", "mail", "--")).toEqual([
      "--url",
      "--wire-version",
      "--json",
      "--history",
      "--tls-ca",
      "--tls-cert",
      "--tls-key",
      "--tls-servername",
      "--tls-insecure",
      "--all",
      "--flow",
      "--from-step",
      "--completed",
      "--dry-run",
      "--clean-up",
      "--skip-failed-children",
      "--messages",
      "--force",
      "--help",
    ]);
    expect(complete("--v")).toEqual(["--version"]);
  });

  it("offers state names where one belongs, skipping options and their values", { tags: "slow" }, async () => {
    const { complete } = await setupBash();
    const states = ["pending", "active", "scheduled", "awaiting_children", "dead", "completed"];
    expect(complete("jobs", "mail", "")).toEqual(states);
    expect(complete("list", "mail", "c")).toEqual(["completed"]);
    expect(complete("clean", "mail", "--older-than", "7d", "--state", "")).toEqual(
      states.filter((state) => state !== "active"),
    );
    expect(complete("dead", "mail", "--from", "")).toEqual(["first", "last"]);
    expect(complete("jobs", "--limit", "5", "--full", "mail", "d")).toEqual(["dead"]);
    expect(complete("jobs", "")).toEqual([]);
    expect(complete("jobs", "mail", "dead", "")).toEqual([]);
  });

  it("offers subcommands", async () => {
    const { complete } = await setupBash();
    expect(complete("id", "m")).toEqual(["mint"]);
    expect(complete("id", "mint", "--c")).toEqual(["--count"]);
  });

  it("offers files where a path belongs, including names with spaces", async () => {
    const { complete, folder } = await setupBash();
    writeFileSync(join(folder, "my handler.mjs"), "");
    expect(complete("work", "mail", "my")).toEqual(["my handler.mjs"]);
    expect(complete("add", "mail", "welcome", "--file", "comp")).toEqual(["completion.bash"]);
    expect(complete("add", "mail", "welcome", "--lane", "comp")).toEqual([]);
  });

  it("offers the shells", async () => {
    const { complete } = await setupBash();
    expect(complete("completion", "")).toEqual(["bash", "zsh", "fish"]);
  });
});

describe("completion for other shells", () => {
  it.each(["zsh", "fish"])("%s names every command, its options and the states", async (shell) => {
    const { code, out } = await run(["completion", shell]);
    expect(code).toBe(0);
    for (const word of [...COMMANDS, "from-line", "scheduled", "mint"]) expect(out).toContain(word);
  });

  it("prints one JSON document with --json", async () => {
    const { json } = await runJson(["completion", "fish"]);
    expect(json).toEqual({ shell: "fish", script: (await run(["completion", "fish"])).out });
  });

  it("rejects an unsupported shell", async () => {
    const { code, err } = await run(["completion", "tcsh"]);
    expect(code).toBe(2);
    expect(err).toContain("bash, zsh, fish");
  });
});
