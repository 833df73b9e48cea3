/** One turn of a chat. Each model call and each tool call is a durable step, so a crash repeats only one of them. */

import { streamText, tool, toUIMessageStream } from "ai";
import { Limiter, UnrecoverableError } from "echomq";
import { writeAnswer } from "echomq/ai";
import { z } from "zod";
import { model } from "./model.mjs";

const ROUNDS_MAX = 10;
const OUTPUT_TOKENS_MAX = 500;

export const quota = new Limiter("tokens", { rate: { max: 10_000, duration: "1h" } });

// Without `execute`, the SDK returns the calls, and the workflow runs them.
const tools = {
  findOrder: tool({ description: "Finds the latest order", inputSchema: z.object({}) }),
  refund: tool({ description: "Refunds an order", inputSchema: z.object({ orderId: z.string() }) }),
};

const refunds = new Map(); // Stands in for a payment provider, which ignores a repeated idempotency key.

const actions = {
  findOrder: () => ({ orderId: "A-7", item: "lamp", euros: 49 }),
  refund({ orderId }, key) {
    refunds.set(key, orderId);
    return { refunded: orderId };
  },
};

/** Returns the turn's messages, which are the history of later turns. */
export async function assistant(job, context) {
  const { step, output } = context;
  const turn = [{ role: "user", content: job.data.question }];
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const ask = ({ signal }) => {
      const prompt = [...job.data.history, ...turn];
      // A token has about four characters. Over its quota, a tenant's turn waits in the queue.
      const cost = Math.ceil(JSON.stringify(prompt).length / 4) + OUTPUT_TOKENS_MAX;
      return quota.run(context, () => askModel(prompt, { output, signal }), { key: job.lane, cost });
    };
    // A user is waiting, so give up on the model after three attempts. An approved refund keeps trying.
    const { messages, calls } = await step.run(`model ${round}`, ask, { attempts: 3 });
    turn.push(...messages);
    if (calls.length === 0) return turn;
    for (const [index, call] of calls.entries()) {
      // The SDK has already answered a call with invalid input.
      if (call.invalid) continue;
      const { toolCallId, toolName } = call;
      const result = await runTool(`${toolName} ${round}.${index}`, call, context);
      turn.push({ role: "tool", content: [{ type: "tool-result", toolCallId, toolName, output: result }] });
    }
  }
  throw new UnrecoverableError(`The model still calls tools after ${ROUNDS_MAX} rounds`);
}

async function askModel(messages, { output, signal }) {
  // The step does the retrying.
  const result = streamText({
    model,
    messages,
    tools,
    abortSignal: signal,
    maxRetries: 0,
    maxOutputTokens: OUTPUT_TOKENS_MAX,
  });
  await writeAnswer(output, result.stream, toUIMessageStream);
  const calls = (await result.toolCalls).map(({ toolCallId, toolName, input, invalid }) => ({
    toolCallId,
    toolName,
    input,
    invalid,
  }));
  return { messages: await result.responseMessages, calls };
}

async function runTool(name, { toolCallId, toolName, input }, { step, output }) {
  if (toolName === "refund") {
    // Each approval has a message name of its own, so a double click cannot approve the next call.
    const approvalId = `approve ${name}`;
    void output({ type: "tool-approval-request", toolCallId, approvalId });
    const decision = await step.wait(approvalId, { timeout: "1d" });
    const approved = decision?.data === true;
    void output({ type: "tool-approval-response", approvalId, approved });
    if (!approved) {
      void output({ type: "tool-output-denied", toolCallId });
      return { type: "execution-denied" };
    }
  }
  const value = await step.run(name, ({ key }) => actions[toolName](input, key));
  void output({ type: "tool-output-available", toolCallId, output: value });
  return { type: "json", value };
}
