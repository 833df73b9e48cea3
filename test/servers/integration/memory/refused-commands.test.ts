/**
 * A full Valkey 9.2 refuses `SCRIPT LOAD`, and a full Redis 8.8 refuses `SUBSCRIBE`. A proxy imitates them.
 *
 * @module-tag slow
 */

import { expect, it } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { bytesOf } from "../../../../src/protocol/bytes.ts";
import { SCRIPTS } from "../../../../src/storage/valkey/scripts.generated.ts";
import { restrictingProxy } from "../../../support/server/restricting-proxy.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { drainAndClean, type FillableServer, limitMemory, subscribeWhileFull } from "./full-server-use.ts";

const OOM = "OOM command not allowed when used memory > 'maxmemory'.";

/** The proxy refuses a command by sending `EVAL` in its place, which the shipped ACL users must therefore have. */
async function refusingWhenFull(refused: RegExp, unknown = /^$/): Promise<FillableServer> {
  const server = await ownServer();
  let isRefusing = false;
  const { host, port } = await restrictingProxy(server, (parts) => {
    const command = parts.slice(0, 2).join(" ");
    if (unknown.test(command)) return `ERR unknown command '${parts[0]}'`;
    return isRefusing && refused.test(command) ? OOM : undefined;
  });
  const setFull = async (isFull: boolean) => {
    for (const user of ["worker", "operator"]) await server.command("ACL", "SETUSER", user, "+eval");
    isRefusing = isFull;
    await limitMemory(server, isFull);
  };
  return { server, url: `valkey://${host}:${port}`, setFull };
}

it("a worker drains a full server that refuses SCRIPT LOAD, and echomq clean works", async () => {
  await drainAndClean(await refusingWhenFull(/^script load/i));
});

it.each(["an ACL rule", "the server"])(
  "a call throws out_of_memory until there is room if %s lacks EVAL_RO",
  async (who) => {
    const { server, url, setFull } = await refusingWhenFull(/^script load/i, who === "the server" ? /^eval_ro/i : /^$/);
    if (who === "an ACL rule") await server.command("ACL", "SETUSER", "default", "-eval_ro");
    const queue = closing(new Queue("mail", { connection: url }));
    await queue.waitUntilReady();
    await setFull(true);
    await expect(queue.getJobCounts("pending")).rejects.toMatchObject({ code: "out_of_memory" });
    await setFull(false);
    expect(await queue.getJobCounts("pending")).toEqual({ pending: 0 });
  },
);

it("every script that EVAL_RO runs without keys is cached, and runs no command", async () => {
  const server = await ownServer();
  await server.command("CONFIG", "RESETSTAT");
  const scripts = Object.values(SCRIPTS);
  for (const { text } of scripts)
    await expect(server.command("EVAL_RO", bytesOf(text), "0")).rejects.toThrow(/^ERR EMQ\./);
  const called = String(await server.command("INFO", "commandstats")).match(/(?<=^cmdstat_)\w+/gm);
  expect(new Set(called)).toEqual(new Set(["config", "eval_ro"]));
  expect(await server.command("SCRIPT", "EXISTS", ...scripts.map(({ sha }) => sha))).toEqual(scripts.map(() => 1));
});

it("listeners, watchers and workers subscribe once a full server has room, and log one line", async () => {
  expect(await subscribeWhileFull(await refusingWhenFull(/^subscribe/i))).toEqual(["out_of_memory"]);
});
