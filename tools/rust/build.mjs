/**
 * Builds the native module: `npm run build:native`. Exits with 3 if cargo or libclang is missing, and with 1 on any
 * other failure.
 *
 * The Rust transitions are generated first, from the same source as the Lua scripts.
 */

import { cargo, LACKING, run } from "./cargo.mjs";
import { MODULE_PATH } from "./module-path.ts";

function build() {
  const isFresh = run(process.execPath, ["tools/rust/generate.mjs"]).status === 0;
  if (!isFresh) return { isDone: false, isLack: false, fault: "the Rust transitions could not be generated" };
  return cargo(["build", "--release", "--locked"]);
}

const { isDone, isLack, fault } = build();
if (isDone) console.log(`built ${MODULE_PATH}`);
else console.error(`npm run build:native: ${fault}`);
if (!isDone) process.exitCode = isLack ? LACKING : 1;
