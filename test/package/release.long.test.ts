import { execFile } from "node:child_process";
import { readdirSync } from "node:fs";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { whyNoNative } from "../server/native-module.ts";
import { root } from "../tidy/repository.ts";
import { tempFolder } from "../upgrade/resources.ts";

it("npm run release builds four packages and runs a job with each", async ({ skip }) => {
  skip(whyNoNative() !== undefined, whyNoNative());
  const out = tempFolder();
  const args = ["scripts/release.mjs", "--as-built", "--out", out];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root });
  const tried = [...stdout.matchAll(/ran a job with (.+)/g)].map(([, name]) => name!);
  expect(tried).toHaveLength(4);
  expect(tried.toSorted()).toEqual(readdirSync(out).toSorted());
});
