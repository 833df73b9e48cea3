/** Runs the tools of a release. */

import { execFile } from "node:child_process";
import { join } from "node:path";

const COMMAND_MS_MAX = 900_000;

const QUIET = {
  npm_config_audit: "false",
  npm_config_fund: "false",
  npm_config_update_notifier: "false",
  PIP_DISABLE_PIP_VERSION_CHECK: "1",
};

/** Resolves to the trimmed standard output. Rejects with all output unless the program exits with 0. */
export function run(cwd, program, ...args) {
  const options = { cwd, env: { ...process.env, ...QUIET }, timeout: COMMAND_MS_MAX, maxBuffer: 1 << 26 };
  return new Promise((resolve, reject) => {
    execFile(program, args, options, (error, stdout) =>
      error === null ? resolve(stdout.trim()) : reject(new Error(`${error.message}\n${stdout}`)),
    );
  });
}

/** Installs a package into a new virtual environment in `folder`, and returns its interpreter. */
export async function pythonWith(folder, requirement) {
  await run(folder, "python3", "-m", "venv", "venv");
  const python = join(folder, "venv/bin/python");
  await run(folder, python, "-m", "pip", "install", "--quiet", requirement);
  return python;
}
