/** A scripted model that needs no API key. Replace it with a provider's model. */

import { simulateReadableStream } from "ai";
import { MockLanguageModelV4 } from "ai/test";

/** Returns the text of the next reply, and perhaps a tool to call with its input. */
function replyTo(prompt) {
  const [last] = prompt.at(-1).content;
  if (last.toolName === "findOrder") return ["It is a lamp for 49 euros.", "refund", { orderId: "A-7" }];
  if (last.toolName === "refund")
    return [last.output.type === "json" ? "The refund is on its way." : "I have not refunded it."];
  const text = `Question ${prompt.filter(({ role }) => role === "user").length} was: ${last.text}`;
  return last.text.includes("broken") ? [text, "findOrder", {}] : [text];
}

export const model = new MockLanguageModelV4({
  async doStream({ prompt }) {
    const [text, toolName, input] = replyTo(prompt);
    const call = { type: "tool-call", toolCallId: crypto.randomUUID(), toolName, input: JSON.stringify(input) };
    const chunks = [
      { type: "text-start", id: "text" },
      ...text.match(/\S+\s*/g).map((delta) => ({ type: "text-delta", id: "text", delta })),
      { type: "text-end", id: "text" },
      ...(toolName ? [call] : []),
      {
        type: "finish",
        finishReason: { unified: toolName ? "tool-calls" : "stop" },
        usage: { inputTokens: { total: 10 * prompt.length }, outputTokens: { total: text.length } },
      },
    ];
    return { stream: simulateReadableStream({ chunks, chunkDelayInMs: 80 }) };
  },
});
