/**
 * Checks the native module's crate: `node tools/rust/check.mjs form`, `lint` or `units`. Exits with 3 if cargo,
 * libclang or a cargo component is missing.
 *
 * Lint and unit tests use the module's build profile to share the server bindings, which take longest to build. Unit
 * tests run outside a server, so they use their own allocator. They skip optimising the crate, which takes minutes.
 */

import { cargo, LACKING } from "./cargo.mjs";

const OUTSIDE = ["--release", "--locked", "--features", "system-alloc"];

/** The cargo arguments for each check, before and after the manifest path. */
const CHECKS = {
  form: [["fmt", "--check"]],
  lint: [
    ["clippy", ...OUTSIDE, "--all-targets"],
    ["--", "-D", "warnings"],
  ],
  units: [["test", ...OUTSIDE, "--lib", "--config", "profile.release.package.trafikey.opt-level=0"]],
};

const check = CHECKS[process.argv[2]];
if (check === undefined) throw new Error(`specify one of ${Object.keys(CHECKS).join(", ")}`);
const { isDone, isLack, fault } = cargo(...check);
if (!isDone) {
  console.error(fault);
  process.exitCode = isLack ? LACKING : 1;
}
