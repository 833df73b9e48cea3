/** Reads everything that a store holds, whatever its keys are. */

import type * as Api from "../../../src/index.ts";

const READS: Readonly<Record<string, (key: string) => string[]>> = {
  string: (key) => ["GET", key],
  hash: (key) => ["HGETALL", key],
  list: (key) => ["LRANGE", key, "0", "-1"],
  set: (key) => ["SMEMBERS", key],
  zset: (key) => ["ZRANGE", key, "0", "-1"],
  stream: (key) => ["XRANGE", key, "-", "+"],
};

/** Returns a line for each key of these queues, with its name and its content. */
export async function dumpQueues(engine: Api.Engine, queues: readonly string[]): Promise<string[]> {
  const keys = new Set<string>();
  for (const queue of queues) {
    let cursor = "0";
    do {
      const reply = await engine.command(["SCAN", cursor, "MATCH", `emq:{${queue}}:*`, "COUNT", "10000"]);
      const [next, found] = reply as [string, string[]];
      for (const key of found) keys.add(key);
      cursor = next;
    } while (cursor !== "0");
  }
  const lineOf = async (key: string) => {
    const read = READS[(await engine.command(["TYPE", key])) as string];
    return read === undefined ? [] : `${key} ${JSON.stringify(await engine.command(read(key)))}`;
  };
  return (await Promise.all([...keys].map(lineOf))).flat();
}
