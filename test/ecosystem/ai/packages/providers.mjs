/**
 * The real provider packages, and a loopback server that speaks their protocols.
 *
 * A reply is `{ blocks, finish }`, where a block is `{ text }`, `{ reasoning }`, `{ file }` or `{ tool, input }`. Each
 * provider turns it into the events that its API would send.
 */

import { once } from "node:events";
import { createServer } from "node:http";
import { createAnthropic } from "@ai-sdk/anthropic";
import { createGoogleGenerativeAI } from "@ai-sdk/google";
import { createOpenAI } from "@ai-sdk/openai";

const halves = (text) => [text.slice(0, 3), text.slice(3)];

function chatEvents({ blocks, finish }) {
  const event = (delta, finish_reason = null) => ({
    id: "c",
    created: 1,
    choices: [{ index: 0, delta, finish_reason }],
  });
  const deltas = blocks.flatMap(({ text, tool, input }, index) => {
    if (tool === undefined) return halves(text).map((content) => ({ content }));
    const [head, tail] = halves(JSON.stringify(input));
    return [
      { tool_calls: [{ index, id: `call_${tool}`, type: "function", function: { name: tool, arguments: head } }] },
      { tool_calls: [{ index, function: { arguments: tail } }] },
    ];
  });
  return [...deltas.map((delta) => event(delta)), event({}, finish)];
}

function responsesEvents({ blocks, finish }) {
  const items = blocks.flatMap(({ text, reasoning, file, tool, input }, output_index) => {
    const id = `item_${output_index}`;
    const event = (type, fields) => ({ type: `response.${type}`, item_id: id, output_index, ...fields });
    const item = (added, events, done) => [
      event("output_item.added", { item: { id, ...added } }),
      ...events,
      event("output_item.done", { item: { id, ...added, ...done } }),
    ];
    if (file !== undefined) return item({ type: "image_generation_call" }, [], { result: file });
    if (text !== undefined) {
      return item(
        { type: "message" },
        halves(text).map((delta) => event("output_text.delta", { delta })),
      );
    }
    if (reasoning !== undefined) {
      const summary = (type, fields) => event(`reasoning_summary_${type}`, { summary_index: 0, ...fields });
      const deltas = halves(reasoning).map((delta) => summary("text.delta", { delta }));
      return item({ type: "reasoning", encrypted_content: "sealed" }, [
        summary("part.added"),
        ...deltas,
        summary("part.done"),
      ]);
    }
    const json = JSON.stringify(input);
    const deltas = halves(json).map((delta) => event("function_call_arguments.delta", { delta }));
    const call = { type: "function_call", call_id: `call_${tool}`, name: tool, arguments: "" };
    return item(call, deltas, { arguments: json, status: "completed" });
  });
  const response = { usage: { input_tokens: 1, output_tokens: 2 }, incomplete_details: finish && { reason: finish } };
  return [
    { type: "response.created", response: { id: "r", created_at: 1, model: "m" } },
    ...items,
    { type: finish ? "response.incomplete" : "response.completed", response },
  ];
}

function anthropicEvents({ blocks, finish }) {
  const contents = blocks.flatMap(({ text, reasoning, file, tool, input }) => {
    const jsonDeltas = (value) =>
      halves(JSON.stringify(value)).map((partial_json) => ({ type: "input_json_delta", partial_json }));
    if (text !== undefined)
      return [[{ type: "text", text: "" }, halves(text).map((half) => ({ type: "text_delta", text: half }))]];
    if (reasoning !== undefined) {
      const deltas = halves(reasoning).map((thinking) => ({ type: "thinking_delta", thinking }));
      return [[{ type: "thinking", thinking: "" }, [...deltas, { type: "signature_delta", signature: "signed" }]]];
    }
    if (tool !== undefined)
      return [[{ type: "tool_use", id: `call_${tool}`, name: tool, input: {} }, jsonDeltas(input)]];
    const url = "https://example.com/a.pdf";
    const document = {
      type: "document",
      title: "A",
      source: { type: "base64", media_type: "application/pdf", data: file },
    };
    const content = { type: "web_fetch_result", url, retrieved_at: "2026-01-01", content: document };
    return [
      [{ type: "server_tool_use", id: "fetch", name: "web_fetch", input: {} }, jsonDeltas({ url })],
      [{ type: "web_fetch_tool_result", tool_use_id: "fetch", content }, []],
    ];
  });
  return [
    { type: "message_start", message: { id: "m", model: "m", role: "assistant", usage: { input_tokens: 1 } } },
    ...contents.flatMap(([content_block, deltas], index) => [
      { type: "content_block_start", index, content_block },
      ...deltas.map((delta) => ({ type: "content_block_delta", index, delta })),
      { type: "content_block_stop", index },
    ]),
    { type: "message_delta", delta: { stop_reason: finish }, usage: { output_tokens: 2 } },
    { type: "message_stop" },
  ];
}

function googleEvents({ blocks, finish }) {
  const parts = blocks.flatMap(({ text, reasoning, file, tool, input }) => {
    if (text !== undefined) return halves(text).map((half) => ({ text: half }));
    if (reasoning !== undefined) return halves(reasoning).map((half) => ({ text: half, thought: true }));
    if (file !== undefined) return [{ inlineData: { mimeType: "image/png", data: file } }];
    return [{ functionCall: { id: `call_${tool}`, name: tool, args: input }, thoughtSignature: "signed" }];
  });
  const event = (some, finishReason) => ({ candidates: [{ content: { role: "model", parts: some }, finishReason }] });
  return [...parts.map((part) => event([part])), event([], finish)];
}

/** `reasons` has each API's word for the SDK's finish reasons, and `lacks` the blocks that the API cannot send. */
export const PROVIDERS = {
  "openai-chat": {
    model: (settings) => createOpenAI(settings).chat("gpt-4o"),
    events: chatEvents,
    reasons: {
      stop: "stop",
      "tool-calls": "tool_calls",
      length: "length",
      "content-filter": "content_filter",
      other: "new",
    },
    lacks: ["reasoning", "file"],
  },
  "openai-responses": {
    model: (settings) => createOpenAI(settings).responses("gpt-5"),
    tools: (settings) => ({ image_generation: createOpenAI(settings).tools.imageGeneration() }),
    events: responsesEvents,
    reasons: {
      stop: null,
      "tool-calls": null,
      length: "max_output_tokens",
      "content-filter": "content_filter",
      other: "new",
    },
  },
  anthropic: {
    model: (settings) => createAnthropic(settings)("claude-sonnet-4-5"),
    tools: (settings) => ({ web_fetch: createAnthropic(settings).tools.webFetch_20250910() }),
    events: anthropicEvents,
    reasons: {
      stop: "end_turn",
      "tool-calls": "tool_use",
      length: "max_tokens",
      "content-filter": "refusal",
      other: "new",
    },
  },
  google: {
    model: (settings) => createGoogleGenerativeAI(settings)("gemini-2.5-flash"),
    events: googleEvents,
    reasons: {
      stop: "STOP",
      "tool-calls": "STOP",
      length: "MAX_TOKENS",
      "content-filter": "SAFETY",
      other: "OTHER",
      error: "MALFORMED_FUNCTION_CALL",
    },
  },
};

/** Listens on loopback until the process ends, and returns the origin. */
export async function listen(handler) {
  // A large answer can block this process for seconds. The server would then close an idle socket just as the client
  // reuses it, which costs the step an attempt.
  const server = createServer({ keepAliveTimeout: 0 }, handler).listen(0, "127.0.0.1").unref();
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

const scripts = [];
const origin = await listen((request, response) => {
  request.resume();
  const next = scripts[Number(request.url.split("/")[1])].shift() ?? [];
  if (!Array.isArray(next)) {
    const error = {
      type: "invalid_request_error",
      code: next.status,
      status: "INVALID_ARGUMENT",
      message: next.message,
    };
    response
      .writeHead(next.status, { "content-type": "application/json" })
      .end(JSON.stringify({ type: "error", error }));
    return;
  }
  response.writeHead(200, { "content-type": "text/event-stream" });
  response.end(next.map((event) => `data: ${JSON.stringify(event)}\n\n`).join(""));
});

/** Returns a provider's settings. Each of its requests gets the next response: events, or `{ status, message }`. */
export function mockSettings(responses) {
  return { baseURL: `${origin}/${scripts.push([...responses]) - 1}`, apiKey: "dummy" };
}
