/** Runs a program as process 1 of its own PID namespace, as in a container. Requires Linux and `unshare`. */

import { type ChildProcess, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";

/** The arguments of `unshare` before the program. The program is killed with it. */
export const AS_PROCESS_ONE: readonly string[] = ["--user", "--map-root-user", "--pid", "--fork", "--kill-child"];

/** Why no program can run as process 1, for `skipIf`. */
export function whyNoProcessOne(): string | undefined {
  const { status } = spawnSync("unshare", [...AS_PROCESS_ONE, "true"]);
  return status === 0 ? undefined : "needs unshare and unprivileged user namespaces";
}

/** The ID by which this process knows the program that `unshare` has started. */
export function innerPid({ pid }: ChildProcess): number {
  const inner = Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8"), 10);
  if (!(inner > 1)) throw new Error("unshare has not started its program");
  return inner;
}
