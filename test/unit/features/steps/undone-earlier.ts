/** Gives tests the undone jobs of release 0.12.0, which a retry without `fromStep` still runs again. */

import type { Engine } from "../../../../src/index.ts";

/** Removes the mark that 0.12.0 stored only under `ifExhausted: "block"` from every job that has been undone. */
export async function asUndoneEarlier({ connection }: { readonly connection: Engine }): Promise<void> {
  const scan = await connection.command(["SCAN", "0", "MATCH", "emq:*:steps", "COUNT", "100000"]);
  for (const key of (scan as [string, string[]])[1]) {
    if ((await connection.command(["HGET", key, "w:rejected"])) === "over")
      await connection.command(["HDEL", key, "w:rejected"]);
  }
}
