/**
 * Runs cargo on the native module's crate. Builds and checks share one target folder to reuse compiled dependencies.
 */

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { TARGET_FOLDER } from "./module-path.ts";

const root = join(fileURLToPath(import.meta.url), "../../..");

/** Matches cargo's error when libclang is missing. */
const NO_CLANG = /Unable to find libclang|libclang.*not found/i;

/** Matches cargo's error when one of its components is not installed. */
const NO_PART = /no such (?:sub)?command|is not installed for the toolchain/;

/** The exit code for a missing tool. */
export const LACKING = 3;

/** Returns why cargo cannot run here, or `undefined` if it can. */
export function whyNoCargo() {
  const { error, status } = spawnSync("cargo", ["--version"], { stdio: "ignore" });
  if (error === undefined && status === 0) return undefined;
  return "cargo is missing: install Rust 1.100 or later from https://rustup.rs";
}

/**
 * Runs `cargo <words> --manifest-path …` and prints its output. The result has `isDone` on success. Otherwise it has
 * `fault`, and `isLack` if a tool is missing.
 */
export function cargo(words, rest = []) {
  const why = whyNoCargo();
  if (why !== undefined) return { isDone: false, isLack: true, fault: why };
  const args = [...words, "--manifest-path", "native/trafikey/Cargo.toml", ...rest];
  const { status, text } = run("cargo", args, { CARGO_TARGET_DIR: TARGET_FOLDER });
  if (status === 0) return { isDone: true };
  if (NO_CLANG.test(text)) {
    const fault = "libclang is missing: install libclang-dev (Debian, Ubuntu), clang-devel (Fedora) or clang (Alpine)";
    return { isDone: false, isLack: true, fault };
  }
  if (NO_PART.test(text)) return { isDone: false, isLack: true, fault: `cargo ${words[0]} is not installed` };
  return { isDone: false, isLack: false, fault: `cargo ${words[0]} failed` };
}

/** Runs a program in the checkout and prints its output. */
export function run(program, args, env = {}) {
  const { status, stderr } = spawnSync(program, args, {
    cwd: root,
    env: { ...process.env, ...env },
    stdio: ["ignore", "inherit", "pipe"],
    encoding: "utf8",
    maxBuffer: 1 << 26,
  });
  process.stderr.write(stderr ?? "");
  return { status, text: stderr ?? "" };
}
