/** Turns lasting history on, and reads its snapshots, using only commands and keys. */

import type { Bytes } from "#src/protocol/bytes";
import { holds } from "./expectation.ts";
import type { Trial } from "./trial.ts";

/** A member of `past:waiting`, taken apart. */
export interface Entry {
  readonly text: Bytes;
  readonly key: Bytes;
  readonly sequence: number;
  readonly hasParts: boolean;
  readonly bytes: number;
  readonly ending: string;
  readonly alias: Bytes;
  readonly id: string;
}

const ENTRY = /^(\d{16})([+-])(\d+) (\w+)@\d+\n([^\0]*)\0(.*)$/s;

export async function turnOn(t: Trial, bound = 2 ** 30, required: "0" | "1" = "1"): Promise<void> {
  await t.act("PASTPOLICY", ["always", String(bound), required, "0"]);
}

/** Returns the waiting snapshots, oldest first. */
export async function entries(t: Trial): Promise<Entry[]> {
  return (await t.members("past:waiting")).map((text) => {
    const [, sequence, sign, bytes, ending = "", alias = "", id] = ENTRY.exec(text) ?? [];
    holds(id !== undefined, `the entry ${JSON.stringify(text)} is malformed`);
    const key = t.key(`past:job:${sequence}`);
    return { text, key, sequence: Number(sequence), hasParts: sign === "+", bytes: Number(bytes), ending, alias, id };
  });
}

/** Returns the ID and the ending of each waiting snapshot. */
export async function endings(t: Trial): Promise<[id: string, ending: string][]> {
  return (await entries(t)).map(({ id, ending }) => [id, ending]);
}

export async function newest(t: Trial): Promise<Entry> {
  const entry = (await entries(t)).at(-1);
  holds(entry !== undefined, "there is no snapshot");
  return entry;
}

/** Drops all snapshots, as an archiver does. */
export async function dropAll(t: Trial): Promise<unknown> {
  return await t.act("PASTDROP", [String((await entries(t)).length), (await newest(t)).text]);
}

export async function noteOf(t: Trial, ...fields: Bytes[]): Promise<unknown> {
  return await t.command("HMGET", t.key("past:state"), ...fields);
}

/** Adds a job as a producer does, and returns the reply. */
export async function produce(t: Trial): Promise<unknown> {
  return await t.act("ADMIT", ["", "1", t.id(), "p"]);
}

/** The reply of {@link produce} while history refuses new jobs. */
export const REFUSED: unknown = [0, [5, "history"]];
