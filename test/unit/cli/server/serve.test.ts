/** `echomq serve` where it does not come to serve. */

import { expect, it } from "vitest";
import { run } from "../run.ts";

it.each([
  [["--host", "0.0.0.0", "--port", "0"], 1, "[cannot_listen]"],
  [["--password-file", "/nowhere/at/all"], 1, "cannot be read"],
  [["--password-file", "/dev/null"], 2, "the password, is empty"],
  [["--fsync", "always"], 2, "--fsync requires --file"],
  [["--fsync", "sometimes"], 2, "Allowed choices are always, everysec, no"],
  [["--file", `${import.meta.filename}/store`], 2, "[invalid_folder]"],
  [["--file", process.platform === "linux" ? "/proc/store" : import.meta.filename], 2, "[invalid_folder]"],
  [["--socket", `/tmp/${"long".repeat(30)}`], 1, `can have at most ${process.platform === "linux" ? 107 : 103} bytes`],
  [["--socket", "/nowhere/at/all"], 1, "there is no such folder"],
  [["--file", "/tmp/never-made", "--wire-version", "echomq:3.0.0"], 2, "supports only this package's protocol version"],
  [["--file", ""], 2, "It is empty: specify a folder path, such as ./data."],
  [["--file", "file:./data"], 2, "Expected a path, not a URL"],
  [["--file", "~/data"], 2, "use the full path"],
  [["--host", ""], 2, "It is empty: specify an address, or omit the option."],
  [["--socket", " "], 2, "It is empty: specify the path of a socket"],
  [["--password-file", ""], 2, "It is empty: specify the path of a file"],
  [["--port", ""], 2, "from 0 to 65535"],
  [["--port", "70000"], 2, "from 0 to 65535"],
  [["--socket", "/tmp/never-made", "--port", "1"], 2, "path cannot be combined with port or host"],
  [["--password", "secret"], 2, "unknown option"],
])("rejects invalid serve options: %o", async (args, code, words) => {
  // On another system, options that are invalid here may start a server.
  const hasPlace = args.some((arg) => arg === "--port" || arg === "--socket");
  const outcome = await run(["serve", ...args, ...(hasPlace ? [] : ["--port", "0"])]);
  expect(outcome.err).toContain(words);
  expect(outcome.code).toBe(code);
});

it.each([
  [["file", "check", ""], 2, "It is empty: specify a folder path"],
  [["file", "repair", "file:./data"], 2, "omit file:"],
  [["export", "--out", ""], 2, "It is empty: specify the path of a file"],
])("explains an invalid path: %o", async (args, code, words) => {
  const outcome = await run(args);
  expect([outcome.code, outcome.err]).toEqual([code, expect.stringContaining(words)]);
});
