/**
 * Builds the native module: `npm run build:native`. Exits with 3 if cargo or libclang is missing, and with 1 on any
 * other failure.
 *
 * The Rust transitions are regenerated first, so that the module matches the Lua scripts. `--as-committed` skips that.
 */

import { cargo, LACKING, run } from "./cargo.mjs";
import { MODULE_PATH } from "./module-path.mjs";

function build() {
  const isFresh =
    process.argv.includes("--as-committed") || run(process.execPath, ["scripts/native/generate.mjs"]).status === 0;
  if (!isFresh) return { isDone: false, isLack: false, fault: "the Rust transitions could not be generated" };
  return cargo(["build", "--release", "--locked"]);
}

const { isDone, isLack, fault } = build();
if (isDone) console.log(`built ${MODULE_PATH}`);
else console.error(`npm run build:native: ${fault}`);
if (!isDone) process.exitCode = isLack ? LACKING : 1;
