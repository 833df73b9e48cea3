/** A supplied client that logs in with `auth()` instead of its options, which 0.1.0 accepted for producers. */

import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { startServer } from "../../../support/server/start-server.ts";

async function setup(password: string | undefined) {
  const server = await startServer({ config: { requirepass: "first" } });
  const client = new Redis({ path: server.socketPath, enableReadyCheck: false, protocol: 2, password });
  onTestFinished(async () => {
    client.disconnect();
    await server.stop();
  });
  return { client, open: () => new Queue("mail", { connection: client, logger: new RecordingLogger() }) };
}

it.each([undefined, "first"])(
  "adds jobs after auth() with the password option %s",
  { tags: "slow" },
  async (password) => {
    const { client, open } = await setup(password);
    await client.auth("first");
    await client.config("SET", "requirepass", "second");
    await client.auth("second");
    const queue = open();
    const { id } = await queue.add("welcome", { to: "ä" });
    await queue.close();
    expect(await client.hget(`emq:{mail}:job:${id}`, "payload")).toBe('{"to":"ä"}');
  },
);

it("reports a client that has not logged in at all", async () => {
  const queue = (await setup(undefined)).open();
  await expect(queue.add("welcome", {})).rejects.toMatchObject({ code: "auth" });
  await queue.close();
});
