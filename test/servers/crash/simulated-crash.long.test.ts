/** `checkFaults` injects only what can happen: its crashes leave the same effects as real SIGKILLs on Valkey. */

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { useServer } from "../../support/server/use-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";

const server = useServer({ tcp: true });

async function effectsOf(...args: string[]): Promise<string[]> {
  const { stdout } = await promisify(execFile)(process.execPath, [
    join(import.meta.dirname, "crash-programs.mjs"),
    ...args,
  ]);
  return (JSON.parse(stdout) as string[][]).map((effects) => effects.join(" | ")).sort();
}

it.for([
  ["job", 4],
  ["workflow", 7],
  ["rollback", 9],
] as const)("the %s has the same effects at all %i points", { timeout: 300_000 }, async ([name, points]) => {
  const [real, simulated] = await Promise.all([
    effectsOf(name, "real", `redis://127.0.0.1:${server().port}`, tempFolder()),
    effectsOf(name, "simulated"),
  ]);
  expect(real).toHaveLength(points);
  expect(simulated).toEqual(real);
});
