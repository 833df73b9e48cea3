/** Runs a program until its test ends. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { onTestFinished } from "vitest";

/** It gets only `env`, and a process group of its own, so that its children end with it. */
export function startProgram(command: readonly string[], env: Record<string, string> = {}, cwd?: string) {
  const child = spawn(command[0]!, command.slice(1), {
    env,
    cwd,
    detached: true,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exit = once(child, "close") as Promise<[number | null]>;
  let unread = "";
  child.stdout.on("data", (chunk) => {
    unread += String(chunk);
  });
  /** Returns the exit code. */
  async function stop(signal: NodeJS.Signals): Promise<number | null> {
    if ((child.exitCode ?? child.signalCode) === null) process.kill(-child.pid!, signal);
    return (await exit)[0];
  }
  /** Waits for the next output that matches, and returns it. */
  async function prints(pattern: RegExp): Promise<string> {
    for (;;) {
      const match = pattern.exec(unread);
      if (match !== null) {
        unread = unread.slice(match.index + match[0].length);
        return match[0];
      }
      const data = await Promise.race([once(child.stdout, "data"), exit.then(() => undefined)]);
      if (data === undefined) throw new Error(`${command.join(" ")} ended before it printed ${pattern}: ${unread}`);
    }
  }
  onTestFinished(async () => void (await stop("SIGKILL")));
  return { stop, prints };
}
