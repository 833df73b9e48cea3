/** Prints the path of `promtool`: the one on `PATH`, or one unpacked from the distribution's packages. */

import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { fetchPackages } from "./apt-packages.ts";

const cache = join(import.meta.dirname, "..", "..", "node_modules", ".cache", "echomq");
const target = join(cache, "promtool");
const folders = [...(process.env.PATH ?? "").split(delimiter), join(target, "bin")];
const find = () => folders.map((folder) => join(folder, "promtool")).find((path) => existsSync(path));
const isGood = () => find() !== undefined;

// Debian 12 has it in the server's package, and later releases in one of its own.
const failures: unknown[] = [];
for (const name of ["promtool", "prometheus"]) {
  const request = { binary: "promtool", client: "promtool", min: [2, 26], packages: [name], backports: false } as const;
  try {
    if (!isGood()) fetchPackages({ ...request, target, cache, isGood });
  } catch (error) {
    failures.push(error);
  }
}
if (!isGood()) throw new AggregateError(failures, "promtool is not on PATH, and apt could not fetch it");
console.log(find());
