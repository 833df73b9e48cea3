/** A client that starts during a planned failover has missed its announcement, and the old primary still accepts. */

import { join } from "node:path";
import { it } from "vitest";
import { sentinelUrl } from "../../support/server/fail-over.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { ClientProcess } from "../../support/worlds/client-process.ts";
import { CLIENT, usePython } from "../python/python-fixture.ts";
import { openQueue } from "../python/remote-producer.ts";

const ADDS = 20;
const folder = suiteFolder();

it.for([
  { client: "node", command: `'${process.execPath}' '${join(import.meta.dirname, "program.mjs")}'` },
  { client: "python", command: `'${usePython(CLIENT)}' '${join(import.meta.dirname, "program.py")}'` },
])("$client adds only to the new primary", async ({ client, command }, context) => {
  const set = await startSentinel({ downAfterMs: 600_000 });
  context.onTestFinished(() => set.stop());
  const { name, primary, replica } = set;
  const leader = set.sentinels.at(-1)!;
  await leader.command("SENTINEL", "SET", name, "failover-timeout", "600000");
  // The failover stays just before the promotion for as long as the replica is frozen.
  await until(async () => {
    replica.freeze();
    if ((await leader.command("SENTINEL", "FAILOVER", name).catch(String)) === "OK") return true;
    replica.thaw();
    return false;
  });
  await until(async () => String(await leader.command("SENTINEL", "MASTER", name)).includes("wait_promotion"));

  // Each command of this test opens a connection too.
  let own = 0;
  const connections = async () =>
    Number(/connections_received:(\d+)/.exec(String(await leader.command("INFO")))?.[1]) - ++own;
  const before = await connections();
  const args = ["produce", "mail", JSON.stringify({ count: ADDS, until: join(folder, "never") })];
  const producer = new ClientProcess({ command, args, url: sentinelUrl(set), path: join(folder, client) });
  context.onTestFinished(() => producer.stop("SIGKILL"));
  // It has read its first answer once it connects again, to ask once more or to subscribe.
  await until(async () => (await connections()) >= before + 2);
  replica.thaw();
  await producer.exited;

  // A client asks each server for its role before it uses it.
  context.expect(String(await primary.command("INFO", "commandstats"))).not.toMatch(/cmdstat_(?:role|eval)/);
  context.expect(await openQueue(replica.url, context, "mail").getJobCounts("pending")).toEqual({ pending: ADDS });
});
