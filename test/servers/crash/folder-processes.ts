/** Applications and commands on a folder, as processes that end with the test. */

import { type SpawnOptionsWithoutStdio, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import { until } from "../../support/until.ts";

export const DIST = new URL("../../../dist/", import.meta.url).href;

/** Runs `body` with `Queue`, `Worker` and `connection` in scope. */
export function startProgram(folder: string, body: string) {
  const head = `import { Queue, Worker } from "echomq"; const connection = ${JSON.stringify(`file:${folder}`)};`;
  return startNode(["--input-type=module", "-e", head + body], { cwd: fileURLToPath(`${DIST}..`) });
}

export function startCommand(folder: string, ...args: string[]) {
  return startNode([fileURLToPath(`${DIST}cli/main.js`), ...args, "--url", `file:${folder}`]);
}

function startNode(args: readonly string[], options: SpawnOptionsWithoutStdio = {}) {
  const child = spawn(process.execPath, args, options);
  let text = "";
  let hasEnded = false;
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (text += chunk));
  const ended = once(child, "close").then(([code]) => {
    hasEnded = true;
    return { code: code as number | null, text };
  });
  const kill = () => {
    child.kill("SIGKILL");
    return ended;
  };
  onTestFinished(async () => void (await kill()));
  /** Resolves to the first match in its output. */
  const prints = async (pattern: RegExp): Promise<string> => {
    await until(() => hasEnded || pattern.test(text) || text);
    if (!pattern.test(text)) throw new Error(`The process ended without printing ${pattern}: ${text}`);
    return pattern.exec(text)![0];
  };
  return { child, ended, kill, prints, text: () => text };
}
