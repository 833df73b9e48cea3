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
  let isClosed = false;
  child.once("close", () => {
    isClosed = true;
  });
  let unread = "";
  child.stdout.on("data", (chunk) => {
    unread += String(chunk);
  });
  /** Returns the exit code. */
  async function stop(signal: NodeJS.Signals): Promise<number | null> {
    // The group can outlive its first process, and then still holds the output open.
    try {
      if (!isClosed) process.kill(-child.pid!, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
    return (await exit)[0];
  }
  /** Signals only the first process, as a container runtime does, and returns its exit code. */
  async function terminate(): Promise<number | null> {
    const exited = once(child, "exit") as Promise<[number | null]>;
    child.kill("SIGTERM");
    return (await exited)[0];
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
  return { stop, terminate, prints };
}
