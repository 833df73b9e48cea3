/** A disk whose reads fail for real processes. The stored bytes stay as they are, and the test itself can read them. */

import { readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tempFolder } from "./temp-folder.ts";

const PRELOAD = join(import.meta.dirname, "failing-reads.cjs");

const SECTOR_BYTES = 512;

/** Longer than a folder reads ahead, so that the read of one value never brings the next into memory. */
const VALUE_BYTES = 70_000;

/** A value that a folder keeps only on its disk. */
export function diskValue(name: string): string {
  return "".padEnd(VALUE_BYTES, `<${name}>`);
}

/** Whether the folder has a spare snapshot. */
export function hasSpare(folder: string): boolean {
  return readdirSync(folder).some((name) => /^snapshot-\d+-\d+\.new$/.test(name));
}

export class FailingDisk {
  readonly #plan = join(tempFolder(), "fault.json");

  constructor() {
    this.recover();
    writeFileSync(`${this.#plan}.log`, "");
  }

  /** The environment of a Node.js process that uses this disk. */
  env(pathOf = (path: string) => path): Record<string, string> {
    return { NODE_OPTIONS: `--require ${JSON.stringify(pathOf(PRELOAD))}`, FAILING_READS: pathOf(this.#plan) };
  }

  /** The time between the first read that has failed and the latest. */
  get failingMs(): number {
    const times = readFileSync(`${this.#plan}.log`, "utf8").match(/\d+(?=\n)/g) ?? [0];
    return Number(times.at(-1)) - Number(times[0]);
  }

  /** Fails every read of a journal or snapshot. */
  failAll(): void {
    this.#set({ from: 0, to: Number.MAX_SAFE_INTEGER });
  }

  /** Fails one sector inside `value`, and returns the name of its file. */
  failSectorOf(folder: string, value: string): string {
    for (const name of readdirSync(folder).filter((each) => each.endsWith(".emq"))) {
      const at = readFileSync(join(folder, name)).indexOf(value);
      if (at < 0) continue;
      const from = Math.ceil(at / SECTOR_BYTES) * SECTOR_BYTES;
      this.#set({ name, from, to: from + SECTOR_BYTES });
      return name;
    }
    throw new Error(`No file in ${folder} has ${value.slice(0, 40)}`);
  }

  recover(): void {
    this.#set(null);
  }

  #set(fault: { name?: string; from: number; to: number } | null): void {
    // A process must never see half of the plan.
    writeFileSync(`${this.#plan}.new`, JSON.stringify(fault));
    renameSync(`${this.#plan}.new`, this.#plan);
  }
}
