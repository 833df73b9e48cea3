/** A handler in a sandbox replies to an ask. */

import { expect, it } from "vitest";
import { sandboxed, writeModule } from "./sandboxed.ts";

const HANDLER = `
export default async (job, { step }) => {
  await step.version(1);
  const message = await step.wait("go");
  await step.sleep("think", 1);
  await step.reply("reply", message, { twice: message.data * 2 });
};`;

it("a thread replies to a message that an earlier run has taken", { tags: "slow" }, async () => {
  const { queue } = sandboxed(writeModule(HANDLER), { sandbox: "thread" });
  expect(await queue.ask("ada", "go", 21, { add: { name: "flow", data: {} } })).toEqual({ twice: 42 });
});
