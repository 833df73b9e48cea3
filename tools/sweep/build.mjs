/**
 * Derives the keys whose absence lets `SWEEP` skip its work, and writes `store/swept-keys.generated.ts`.
 *
 * It runs the full sweep on an empty queue and records what it reads. On any queue that lacks all those keys, the sweep
 * would make the same reads and get the same answers. A key that the sweep starts to read joins the list by itself.
 *
 * `--check` writes nothing and exits with 1 if the file is stale.
 */

import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build } from "rolldown";

const PATH = "src/transition/store/swept-keys.generated.ts";
const inRepository = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** Idle queues often have these keys, so `findTimers` (store/upkeep.ts) looks at them separately. */
const TIMERS = ["schedule", "expiry", "completed", "repeat", "cron", "gindex:tags", "gindex:untagged"];

/** A pause only withholds the wake-up signal, which a queue without ready or due jobs does not get anyway. */
const PAUSE_CHECK = "HEXISTS meta paused";

/** The stored age concerns only retained jobs, beside which the shortcut reads it too. */
const AGE_CHECK = "HMGET meta keep_n keep_ms";

const LONGEST_ARGUMENTS = [
  "3",
  "25",
  "100",
  "1000",
  "1000",
  "18000",
  "upkeep",
  "deadlines",
  "deaths",
  "tags",
  "unmarked",
];

/** Returns the names of the keys that a sweep of an empty queue reads. */
async function sweptKeys() {
  const { output } = await build({ input: inRepository("src/transition/job/sweep.ts"), write: false });
  const { sweepQueue } = await import(`data:text/javascript,${encodeURIComponent(output[0].code)}`);
  const names = new Set();
  const call = (command, ...args) => {
    if ([command, ...args].join(" ") === PAUSE_CHECK) return 0;
    if ([command, ...args].join(" ") === AGE_CHECK) return [false, false];
    for (const name of command === "EXISTS" ? args : [args[0]]) names.add(name);
    if (/^Z(?:REV)?RANGE/.test(command)) return [];
    if (/(?:EXISTS|CARD|COUNT|LEN)$/.test(command)) return 0;
    throw new Error(
      `SWEEP runs ${command} on an empty queue. If that only reads, add its reply to tools/sweep/build.mjs.`,
    );
  };
  const holds = (name) => {
    names.add(name);
    return "none";
  };
  // With an empty base key, each key equals its name.
  sweepQueue({ call, holds, num: Number, now: () => 1 }, "", LONGEST_ARGUMENTS, Number.MAX_SAFE_INTEGER);
  return [...names].filter((name) => !TIMERS.includes(name)).sort();
}

const text = `/**
 * Generated from job/sweep.ts by \`npm run generate\`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { queueKey } from "./keys.ts";

/** Whether any key exists in which a sweep looks for work, apart from the timers (upkeep.ts). */
export function hasSweptKeys(s: Server, base: Bytes): boolean {
  const found = s.call(
    "EXISTS",
${(await sweptKeys()).map((name) => `    queueKey(base, "${name}"),`).join("\n")}
  );
  return found > 0;
}
`;

if (readFileSync(inRepository(PATH), "utf8") !== text) {
  const check = process.argv.includes("--check");
  if (check) process.exitCode = 1;
  else writeFileSync(inRepository(PATH), text);
  console.log(`${check ? "stale" : "wrote"} ${PATH}`);
}
