/** The flags under which a sandbox's heap limit holds. */

import { expect, it } from "vitest";
import { withHeapLimit } from "../../../../src/runtime/sandbox/node-flags.ts";

it.each(["--max-old-space-size-percentage=75", "--max_old_space_size_percentage 75"])("removes %s", (flag) => {
  const kept = String.raw`--require "/a  b/\" -c.js"`;
  const env = { TZ: "UTC", NODE_OPTIONS: `${flag} ${kept} "${flag.replace(" ", '" "')}"` };
  const execArgv = [...flag.split(" "), "--import", "tsx"];
  expect(withHeapLimit(execArgv, env, 64)).toEqual({
    execArgv: ["--import", "tsx", "--max-old-space-size=64"],
    env: { TZ: "UTC", NODE_OPTIONS: kept },
  });
  expect(withHeapLimit(execArgv, env, undefined)).toEqual({ execArgv, env });
});
