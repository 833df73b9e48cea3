/** npm only warns about `engines`, so a program can reach EchoMQ on a Node.js that is too old. */

import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { nodeProgram } from "../../../tools/test/node-program.ts";
import { root } from "../tidy/repository.ts";

it.each([
  ["a queue", ["--eval", 'new (require("echomq").Queue)("mail", { connection: "memory:" })']],
  ["a worker", ["--eval", 'new (require("echomq").Worker)("mail", () => {}, { connection: "memory:" }).close()']],
  ["the CLI", ["dist/cli/main.js", "id"]],
])("%s refuses Node.js 24, and names the version that it needs", (_, args) => {
  const { status, stderr } = spawnSync(nodeProgram("24.22.3"), args, { cwd: root, encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining("needs Node.js 26 or later") });
});
