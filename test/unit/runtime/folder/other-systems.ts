/**
 * Imitates what a folder's owner and its tools use of Windows and macOS, until the test ends. These imitations follow
 * the systems' documentation. `test/project/platforms/` runs the Windows build of Node.js itself.
 */

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { onTestFinished, vi } from "vitest";
import { tempFolder } from "../../../support/temp-folder.ts";

const PIPES = "\\\\.\\pipe\\";
const O_SHLOCK = 0x10;
const O_EXLOCK = 0x20;

/** Wraps a function of a built-in module or prototype. `replacement` gets the original and the call's arguments. */
function wrap(target: object, name: string, replacement: (real: Call, ...args: never[]) => unknown): void {
  const real = Reflect.get(target, name) as Call;
  const spy = vi.spyOn(target as Record<string, Call>, name).mockImplementation(function (this: unknown, ...args) {
    return replacement(real.bind(this), ...(args as never[]));
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

type Call = (...args: unknown[]) => unknown;

function fail(code: string): never {
  throw Object.assign(new Error(code), { code });
}

/** Neither system has `/proc`. */
function setPlatform(name: NodeJS.Platform): void {
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue(name);
  onTestFinished(() => {
    platform.mockRestore();
    // Later test files in this process would otherwise import the imitated `platform`.
    syncBuiltinESMExports();
  });
  wrap(fs, "readlinkSync", (real, path: string) => (path.startsWith("/proc/") ? fail("ENOENT") : real(path)));
}

/** Named pipes become Unix sockets. While `openError` is set, opening a pipe that exists fails with it. */
export function imitateWindows(): { openError?: "EBUSY" | "EPERM" | undefined } {
  const pipes: ReturnType<typeof imitateWindows> = {};
  const folder = tempFolder({}, "/tmp");
  const socketOf = (path: string) => path.replace(PIPES, `${folder}/`);
  setPlatform("win32");
  wrap(net.Server.prototype, "listen", (real, options: { path: string }) =>
    real({ ...options, path: socketOf(options.path) }),
  );
  wrap(net, "connect", (real, path: string) => real(socketOf(path)));
  wrap(fs, "openSync", (real, path: string | URL, ...rest) => {
    if (typeof path !== "string" || !path.startsWith(PIPES)) return real(path, ...rest);
    if (!fs.existsSync(socketOf(path))) fail("ENOENT");
    return pipes.openError === undefined ? real("/dev/null", "r") : fail(pipes.openError);
  });
  return pipes;
}

/** `open` takes locks. With `dropsFlags`, it ignores them, as another runtime might. */
export function imitateMacOs({ dropsFlags = false } = {}): void {
  const locks = new Map<unknown, { path: string; flag: number }>();
  setPlatform("darwin");
  wrap(fs, "openSync", (real, path: string, flags: number | string, ...rest) => {
    const flag = typeof flags === "number" ? flags & (O_SHLOCK | O_EXLOCK) : 0;
    if (flag === 0) return real(path, flags, ...rest);
    const isBusy = [...locks.values()].some((lock) => lock.path === path && ((lock.flag | flag) & O_EXLOCK) !== 0);
    if (isBusy) fail((Number(flags) & fs.constants.O_NONBLOCK) === 0 ? "would block forever" : "EAGAIN");
    const fd = real(path, Number(flags) & ~flag);
    if (!dropsFlags) locks.set(fd, { path, flag });
    return fd;
  });
  wrap(fs, "closeSync", (real, fd) => {
    locks.delete(fd);
    return real(fd);
  });
}

/** Names in `parent` match in any letter case, and only the native `realpath` returns the stored spelling. */
export function ignoreLetterCase(parent: string): void {
  const stored = (path: string): string =>
    fs
      .readdirSync(parent)
      .map((name) => `${parent}/${name}`)
      .find((entry) => entry.toLowerCase() === path.toLowerCase()) ?? path;
  wrap(fs.realpathSync, "native", (real, path: string) => real(stored(path)));
}
