/** Each release replays the encrypted error of a step that the other has stored. */

import { expect, it, onTestFinished } from "vitest";
import { useServer } from "../../support/server/use-server.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { until } from "../../support/until.ts";
import { type Build, currentBuild, LATEST_RELEASE, releasedBuild } from "./release.ts";

const server = useServer();

function start({ api, codec: { json, withEncryption } }: Build, name: string) {
  const codec = withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32).fill(1) }] });
  const options = { connection: server().url, logger: SILENT, codec };
  const queue = new api.Queue(name, options);
  const worker = new api.Worker(
    name,
    async (_, { step }) => {
      const charge = step.run("charge", () => Promise.reject(new api.UnrecoverableError("declined")));
      const isDeclined = await charge.catch((error: Error) => error.message.includes("declined"));
      await step.wait("go");
      return isDeclined ? "pay on delivery" : "shipped as paid";
    },
    { ...options, workflows: { order: { ifExhausted: "block" } } },
  );
  onTestFinished(async () => void (await Promise.all([worker.close(), queue.close()])));
  return { queue, worker };
}

it.each(["old", "new"])("a workflow that has caught an encrypted error in the %s release goes on", async (by) => {
  const builds = [await releasedBuild(LATEST_RELEASE), currentBuild()];
  const [first, second] = by === "old" ? builds : builds.toReversed();
  const { queue, worker } = start(first!, by);
  const { id } = await queue.add("order", {}, { removeOnComplete: false });
  await until(async () => (await queue.getState(id)) === "scheduled");
  await worker.close();
  start(second!, by);
  await queue.send(id, "go");
  expect(await queue.result(id)).toBe("pay on delivery");
});
