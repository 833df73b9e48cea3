/** `listQueues` opens a store for one call. */

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { expect, it, onTestFinished, vi } from "vitest";
import { listQueues, Queue } from "../../../src/index.ts";
import { tempFolder } from "../../support/temp-folder.ts";

it("lists the queues of a folder, and closes it again", async () => {
  const connection = `file:${tempFolder()}`;
  const queue = new Queue("mail", { connection });
  await queue.add("welcome", {});
  await queue.close();
  const onClose = vi.fn();
  subscribe("emq:connection:close", onClose);
  onTestFinished(() => void unsubscribe("emq:connection:close", onClose));
  expect(await listQueues({ connection })).toEqual(["mail"]);
  expect(onClose).toHaveBeenCalled();
});
