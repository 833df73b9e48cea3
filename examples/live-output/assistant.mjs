/** The assistant's workflow: it drafts a reply, looks up the order, and refunds it once a person has approved. */

import { setTimeout } from "node:timers/promises";

/** Stands in for a language model. */
async function* fakeModel(reply, signal) {
  for (const token of reply.match(/\S+\s*/g)) yield await setTimeout(80, token, { signal });
}

export async function assistant(job, { step, output }) {
  const say = (name, reply) =>
    step.run(name, async ({ signal }) => {
      for await (const token of fakeModel(reply, signal)) void output(token);
    });

  await say("draft", `You asked: ${job.data.question}\nI am sorry to hear that. Let me look up your latest order.\n`);
  const order = await step.run("find-order", () => setTimeout(300, { item: "lamp", euros: 49 }));
  await say("propose", `It is a ${order.item} for ${order.euros} euros. A refund needs a colleague's approval.\n`);
  const decision = await step.wait("approval", { for: ["approve", "reject"], timeout: "1d" });
  const isApproved = decision?.name === "approve";
  await say("answer", isApproved ? "The refund is on its way." : "I cannot offer a refund.");
  return { isApproved };
}
