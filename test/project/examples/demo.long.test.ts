/** `npm run demo`, copied into another project as a user would copy it. */

import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { tempFolder } from "../../support/temp-folder.ts";
import { readText, root } from "../tidy/repository.ts";

function runDemo(editShop = (text: string) => text) {
  const cwd = tempFolder();
  cpSync(join(root, "examples/demo"), cwd, { recursive: true });
  writeFileSync(join(cwd, "shop.mjs"), editShop(readText("examples/demo/shop.mjs")));
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(root, join(cwd, "node_modules/echomq"));
  return spawnSync(process.execPath, ["main.mjs"], { cwd, encoding: "utf8", timeout: 240_000 });
}

it("shows a crash, an outage, a refund and a correct ledger on one screen", () => {
  const { status, stdout, stderr } = runDemo();
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  expect(stdout).toMatch(/charged \$49.*SIGKILL.*not charged again.*not refunded.*is back.*shipped.*refunded \$740/s);
  expect(stdout).toMatch(/lamp +1 +0 +1\n.*desk +1 +0 +1\n.*chair +1 +0 +1\n.*sofa +1 +1 +0\n/);
  expect(stdout).toMatch(/^(?:.{0,80}\n){1,24}$/);
});

it("exits with 1 if the crash makes the shop charge twice", () => {
  const { status, stdout } = runDemo((text) => text.replace('"charge", key', '"charge", key + process.pid'));
  expect(stdout).toMatch(/lamp +2 +0 +1\n.*The ledger is wrong/s);
  expect(status).toBe(1);
});
