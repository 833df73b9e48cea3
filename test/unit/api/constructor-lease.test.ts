/** A constructor keeps its connection only if it returns. */

import { expect, it } from "vitest";
import { Queue } from "../../../src/index.ts";
import { connect } from "../../../src/runtime/connection/connect.ts";
import { tempFolder } from "../../support/temp-folder.ts";

it("closes the engine with its last queue, although another constructor threw", async () => {
  const folder = tempFolder();
  const connection = `file:${folder}`;
  const lease = connect(connection);
  const queue = new Queue("mail", { connection });
  expect(() => new Queue("{", { connection })).toThrow(expect.objectContaining({ code: "invalid_queue" }));
  await lease.release();
  expect(await queue.count()).toBe(0);
  await queue.close();
  expect(lease.engine.state).toBe("closed");
});
