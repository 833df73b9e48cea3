/** A refusal says that nothing was stored, which is unknown once an earlier request has lost its reply. */

import { expect, it } from "vitest";
import { errorOf } from "../../../support/errors.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

it.each([
  {
    fault: "dropNextReply",
    expected: { code: "disconnected", cause: { code: "backlog_full" }, details: { sent: true } },
  },
  { fault: "rejectNext", expected: { code: "backlog_full" } },
] as const)("a resend that meets a full backlog after $fault throws $expected.code", async ({ fault, expected }) => {
  const world = openWorld();
  const queue = world.queue("mail", { retryOnDisconnect: true });
  await queue.setLimits({ maxWaiting: 1 });
  await (await queue.add("warm-up", {})).remove();
  world.faults[fault]({ command: "ADMIT" });
  const failure = errorOf(queue.add("first", {}));
  await world.clock.advance(0);
  await queue.drain();
  await queue.add("second", {});
  await world.clock.advance(1000);
  expect(await failure).toMatchObject(expected);
});
