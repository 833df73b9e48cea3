/** Preloaded into a process, makes its reads of a folder fail as the file in `FAILING_READS` says. See failing-disk.ts. */

const fs = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const { basename } = require("node:path");

const PLAN = process.env.FAILING_READS;
const { openSync, read, readSync } = fs;

/** The name under which each descriptor was last opened. */
const names = new Map();

/** How much of a read succeeds. As on a real disk, it returns the bytes before a fault, and only the next one fails. */
function readableLength(fd, length, position) {
  const name = names.get(fd) ?? "";
  if (!/^(?:journal|snapshot)-/.test(name)) return length;
  const fault = JSON.parse(fs.readFileSync(PLAN, "utf8"));
  if (fault === null || (fault.name ?? name) !== name) return length;
  if (position >= fault.to || position + length <= fault.from) return length;
  if (position < fault.from) return fault.from - position;
  fs.appendFileSync(`${PLAN}.log`, `${Date.now()}\n`);
  throw Object.assign(new Error("EIO: i/o error, read"), { code: "EIO" });
}

fs.openSync = (path, ...rest) => {
  const fd = openSync(path, ...rest);
  names.set(fd, basename(String(path)));
  return fd;
};

fs.readSync = (fd, ...rest) => {
  if (typeof rest[3] === "number") rest[2] = readableLength(fd, rest[2], rest[3]);
  return readSync(fd, ...rest);
};

fs.read = (fd, ...rest) => {
  try {
    if (typeof rest[3] === "number") rest[2] = readableLength(fd, rest[2], rest[3]);
  } catch (error) {
    setImmediate(() => rest.at(-1)(error));
    return;
  }
  read(fd, ...rest);
};

syncBuiltinESMExports();
