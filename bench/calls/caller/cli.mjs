/** Makes a row's call with the `echomq` command. `row.cli` returns its arguments. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

const MAIN = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));
const REPORTER = fileURLToPath(new URL("report-cpu.cjs", import.meta.url));

/** `status` exits with 1 if it has found a problem. The row's check tells that from a failure. */
const MAY_FAIL = ["status"];

export function openCli(row) {
  return {
    prepare: (scene) => async () => {
      const args = row.cli(scene, 0);
      const format = args[0] === "export" ? [] : ["--json"];
      const child = spawn(process.execPath, ["--require", REPORTER, MAIN, ...args, ...format], {
        cwd: scene.folder,
        env: { ECHOMQ_URL: scene.url, ECHOMQ_HISTORY: scene.history },
        stdio: ["ignore", "pipe", "pipe", "pipe"],
      });
      const [[code], output, errors, us] = await Promise.all([once(child, "close"), ...child.stdio.slice(1).map(text)]);
      if (code !== 0 && !MAY_FAIL.includes(args[0])) throw new Error(`echomq ${args[0]} failed: ${output}${errors}`);
      return { results: [output], otherUs: Number(us) };
    },
  };
}
