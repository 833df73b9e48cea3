/** A workflow that 0.13.0 has blocked behind an unencrypted message goes on. */

import { expect, it, onTestFinished } from "vitest";
import { useServer } from "../../support/server/use-server.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { until } from "../../support/until.ts";
import { type Build, currentBuild, releasedBuild } from "./release.ts";

const server = useServer();

function start({ api, codec: { json, withEncryption } }: Build) {
  const codec = withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32).fill(1) }], required: true });
  const options = { connection: server().url, logger: SILENT };
  const [queue, stranger] = [new api.Queue("orders", { ...options, codec }), new api.Queue("orders", options)];
  const worker = new api.Worker("orders", async (_, { step }) => (await step.wait("approve")).data, {
    ...options,
    codec,
    workflows: { order: { ifExhausted: "block" } },
  });
  onTestFinished(async () => void (await Promise.all([worker.close(), queue.close(), stranger.close()])));
  return { queue, stranger, worker };
}

it("its next try takes the good message", async () => {
  const old = start(await releasedBuild("0.13.0"));
  const { id } = await old.queue.add("order", {}, { attempts: 2, backoff: 1, removeOnComplete: false });
  await until(async () => (await old.queue.getState(id)) === "scheduled");
  await old.stranger.send(id, "approve", "plain");
  await old.queue.send(id, "approve", "ada");
  await until(async () => (await old.queue.getJob(id))?.blocked !== undefined);
  await old.worker.close();
  const { queue } = start(currentBuild());
  await queue.retry(id);
  expect(await queue.result(id)).toBe("ada");
});
