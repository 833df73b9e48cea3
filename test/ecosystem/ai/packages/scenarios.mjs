/** The answers that the differential test compares. `shows` must occur in the SDK's own result. */

import { createUIMessageStream, tool, toUIMessageStream } from "ai";
import { z } from "zod";

const inputSchema = z.object({ city: z.string() });
const call = (name, input = { city: "Oslo" }) => ({ tool: name, input });
const calling = (...blocks) => ({ blocks, finish: "tool-calls" });
const saying = (text, finish = "stop") => ({ blocks: [{ text }], finish });

export const TOOLS = {
  weather: tool({ inputSchema, execute: async ({ city }) => ({ city, degrees: 3 }) }),
  broken: tool({ inputSchema, execute: () => Promise.reject(new Error("No such city")) }),
  book: tool({ inputSchema, needsApproval: true, execute: async () => "booked" }),
  // Without `execute`, the page runs it.
  locate: tool({ inputSchema }),
};

export const QUESTION = { id: "question", role: "user", parts: [{ type: "text", text: "Weather?" }] };

/** A chat whose last message the answer continues. */
const continuing = (part) => [
  QUESTION,
  {
    id: "earlier",
    role: "assistant",
    parts: [
      { type: "step-start" },
      { type: "text", text: "One moment", state: "done" },
      { toolCallId: "call_earlier", input: { city: "Oslo" }, ...part },
    ],
  },
];
const decided = (approved) =>
  continuing({ type: "tool-book", state: "approval-responded", approval: { id: "a", approved } });

export const SCENARIOS = {
  "text with metadata": {
    replies: [saying("Sunny ☀️\n\ndata: warm")],
    options: { messageMetadata: ({ part }) => (/^(?:start|finish)$/.test(part.type) ? { [part.type]: 1 } : undefined) },
    shows: '"metadata":{"start":1,"finish":1}',
  },
  reasoning: {
    replies: [{ blocks: [{ reasoning: "Let me think" }, { text: "Sunny" }], finish: "stop" }],
    shows: '"text":"Let me think"',
  },
  "a file of 3 MB": {
    replies: [{ blocks: [{ file: "QUJD".repeat(1_000_000) }], finish: "stop" }],
    shows: "QUJD".repeat(1_000_000),
  },
  "three model calls with a tool, its error and invalid input": {
    replies: [calling(call("weather")), calling(call("broken"), call("locate", { city: 1 })), saying("It is cold")],
    shows: '"errorText":"Error: No such city"',
  },
  "a tool of the page in a second call": {
    replies: [calling(call("weather")), calling(call("locate"))],
    shows: '"state":"input-available"',
  },
  "a request for approval in a second call": {
    replies: [calling(call("weather")), calling(call("book"))],
    shows: '"state":"approval-requested"',
  },
  "an approved tool": { messages: decided(true), replies: [saying("Booked")], shows: '"output":"booked"' },
  "a denied tool": { messages: decided(false), replies: [saying("Not booked")], shows: '"state":"output-denied"' },
  "the result of a tool of the page": {
    messages: continuing({ type: "tool-locate", state: "output-available", output: "here" }),
    replies: [saying("Found you")],
    shows: '"output":"here"',
    // The SDK empties a message before it replays the rest of it.
    losesPartsOnReload: true,
  },
  "a source before the model call": {
    replies: [saying("Sunny")],
    toChunks: (options) =>
      createUIMessageStream({
        execute({ writer }) {
          writer.write({ type: "start", messageId: "answer" });
          writer.write({ type: "source-url", sourceId: "s", url: "https://example.com/" });
          writer.merge(toUIMessageStream({ ...options, sendStart: false }));
        },
      }),
    shows: '"type":"source-url"',
  },
  ...Object.fromEntries(
    ["length", "content-filter", "other"].map((reason) => [
      `the finish reason ${reason}`,
      { replies: [saying("Sunny", reason)], shows: `"finishReason":"${reason}"` },
    ]),
  ),
};
