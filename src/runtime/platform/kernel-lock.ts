/**
 * Advisory file locks on Linux. The kernel releases them when their holder ends, and all its containers see them.
 *
 * Node.js has no `flock()`, so the `flock` program of util-linux or BusyBox is run on an inherited descriptor. The lock
 * belongs to the open file and outlives that program. A Unix socket would need no program, but it would break `fs.cp`
 * and other tools that read the folder.
 */

import { closeSync, fstatSync, openSync, readFileSync } from "node:fs";
import type { KernelLock } from "../../storage/embedded/journal/file-layer.ts";

const FLOCK_MS_MAX = 2000;

/** Locks a file exclusively. Returns `undefined` where that is not possible. */
export function takeKernelLock(path: string): KernelLock | undefined {
  const fd = openOnLinux(path, "r+");
  if (fd === undefined) return undefined;
  if (flock(fd, "-x") === "taken") return { fileId: fileIdOf(fd), release: () => closeSync(fd) };
  closeSync(fd);
  return undefined;
}

/** Whether a lock that was taken under this kernel is still held; `undefined` if that cannot be determined. */
export function isKernelLockHeld(path: string, fileId: string): boolean | undefined {
  const fd = openOnLinux(path, "r");
  if (fd === undefined) return undefined;
  try {
    // Separate mounts of one network share may not see each other's locks.
    const outcome = fileIdOf(fd) === fileId ? flock(fd, "-s") : undefined;
    return outcome === undefined ? undefined : outcome === "busy";
  } finally {
    closeSync(fd);
  }
}

function openOnLinux(path: string, flags: "r" | "r+"): number | undefined {
  try {
    return process.platform === "linux" ? openSync(path, flags) : undefined;
  } catch {
    return undefined;
  }
}

function fileIdOf(fd: number): string {
  const { dev, ino } = fstatSync(fd, { bigint: true });
  return `${dev}:${ino}`;
}

function flock(fd: number, mode: "-x" | "-s"): "taken" | "busy" | undefined {
  try {
    const { status, stderr } = process.getBuiltinModule("node:child_process").spawnSync("flock", ["-n", mode, "0"], {
      stdio: [fd, "ignore", "pipe"],
      env: { PATH: "/usr/bin:/bin" },
      timeout: FLOCK_MS_MAX,
    });
    if (status === 1 && stderr.length === 0) return "busy";
    // Another runtime may not have passed the descriptor itself.
    return readFileSync(`/proc/self/fdinfo/${fd}`, "utf8").includes("FLOCK") ? "taken" : undefined;
  } catch {
    // For example, the permission model forbids child processes.
    return undefined;
  }
}
