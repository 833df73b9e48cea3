/** A cancellation must not go ahead without its record of the children, or they would keep running. */

import { expect, it } from "vitest";
import { errorFromReply } from "../../../../src/core/engine/rejection.ts";
import { CancelledTree } from "../../../../src/features/recovery/cancel/cancelled-tree.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

const JOB = { id: "JOB0Nb1VTbfnu4", queueName: "orders" };

it("goes on without a record only if the server is full and the job has no children", async () => {
  const engine = new EmbeddedEngine({ ports: createTestPorts() });
  const add = (error: Error, children: (typeof JOB)[]) =>
    new CancelledTree(engine, JOB, () => Promise.reject(error)).add(JOB, { reason: "stop", children }, true);
  const full = errorFromReply("OOM command not allowed when used memory > 'maxmemory'.");
  expect(await add(full, [])).toEqual([]);
  await expect(add(full, [{ ...JOB, queueName: "mail" }])).rejects.toBe(full);
  await expect(add(new Error("cut"), [])).rejects.toThrow("cut");
});
