/** Makes reads of real files in this process fail, as `ReadFaults` does for a disk in memory. */

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";

type Read = [fd: number, bytes: Uint8Array, from: number, length: number, at: number | null];

/** Fails each read that touches the first copy of `text` in a folder. Returns a function that ends the fault. */
export function failReadsOf(folder: string, text: string): () => void {
  const paths = fs.readdirSync(folder).flatMap((name) => (name.endsWith(".emq") ? join(folder, name) : []));
  const path = paths.find((each) => fs.readFileSync(each).includes(text))!;
  const [{ ino }, place] = [fs.statSync(path), fs.readFileSync(path).indexOf(text)];
  const { read, readSync } = fs;
  const errorOf = (fd: number, length: number, at: number) =>
    at <= place && place < at + length && fs.fstatSync(fd).ino === ino
      ? Object.assign(new Error("EIO: i/o error, read"), { code: "EIO" })
      : undefined;
  const spies = [
    vi.spyOn(fs, "readSync").mockImplementation((...[fd, bytes, from, length, at]: Read) => {
      const error = typeof at === "number" ? errorOf(fd, length, at) : undefined;
      if (error !== undefined) throw error;
      return readSync(fd, bytes, from, length, at);
    }),
    vi
      .spyOn(fs, "read")
      .mockImplementation((...[fd, bytes, from, length, at, done]: [...Read, (error: Error | null) => void]) => {
        const error = typeof at === "number" ? errorOf(fd, length, at) : undefined;
        if (error === undefined) read(fd, bytes, from, length, at, done);
        else setImmediate(done, error);
      }),
  ];
  syncBuiltinESMExports();
  const end = () => {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  };
  onTestFinished(end);
  return end;
}
