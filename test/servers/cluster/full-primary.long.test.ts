/** `status` and the doctor on a cluster whose primaries are full for different reasons. */

import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { useCluster } from "../../support/server/use-server.ts";
import { run, runJson } from "../../unit/cli/run.ts";
import { fillTo } from "../integration/memory/full-server.ts";

const cluster = useCluster();

it("judges each queue by its own primary, and advises only what frees that one", async () => {
  const { url, primaries } = cluster();
  // The queues b, c and a are on the first, second and third primary.
  for (const [name, bytes] of Object.entries({ a: 1, b: 1, c: 500_000 })) {
    const queue = new Queue(name, { connection: url });
    onTestFinished(() => queue.close());
    await queue.add("send", "x".repeat(bytes));
  }
  await primaries[2]!.command("RPUSH", "emq:{a}:job:JOB00000000001:output", "x".repeat(500_000));
  for (const primary of primaries.slice(1)) await fillTo(primary, 1.2);

  const problemsOf = async (name: string) => (await runJson(["status", name, "--url", url])).json;
  expect(await problemsOf("a")).toMatchObject({ problems: [{ code: "memory_full" }, { code: "low_memory" }] });
  expect(await problemsOf("b")).toMatchObject({ problems: [] });

  const { out } = await run(["doctor", "a", "--url", url]);
  expect(out).toMatch(/c: one pending job, on another primary\n.*a: live output of deleted jobs/s);
  expect(out).not.toContain("drain");
  expect((await run(["doctor", "c", "--url", url])).out).toMatch(/^(?!.*output).*let workers drain/s);
});
