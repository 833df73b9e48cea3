/** The SDK's own chat logic, which `useChat` wraps, without React. */

import { AbstractChat } from "ai";

export class Page extends AbstractChat {
  /** The calls that `onToolCall` has had. */
  toolCalls = [];
  finishReason;
  #onCall;

  /** `open` returns the answer's stream. */
  constructor({ messages, open, onData }) {
    const state = {
      status: "ready",
      messages: structuredClone(messages),
      snapshot: (value) => structuredClone(value),
      pushMessage: (message) => state.messages.push(copy(message)),
      popMessage: () => state.messages.pop(),
      replaceMessage: (index, message) => state.messages.splice(index, 1, copy(message)),
    };
    const connect = async () => await open();
    super({
      state,
      generateId: () => "made-by-the-page",
      transport: { resumeStreamIsReplay: true, sendMessages: connect, reconnectToStream: connect },
      onData,
      onToolCall: ({ toolCall }) => {
        this.toolCalls.push(toolCall.toolCallId);
        this.#onCall?.();
      },
      onFinish: ({ finishReason }) => {
        this.finishReason = finishReason;
      },
    });
  }

  /** Resolves once `onToolCall` has had this call. */
  async called(toolCallId) {
    while (!this.toolCalls.includes(toolCallId)) {
      await new Promise((resolve) => {
        this.#onCall = resolve;
      });
    }
  }

  /** What the user sees. A message without parts shows nothing. */
  get shown() {
    const messages = this.messages.filter(({ parts }) => parts.length > 0);
    const { status, error, finishReason } = this;
    return JSON.parse(JSON.stringify({ status, error: error?.message, finishReason, messages }));
  }
}

const copy = (message) => ({ ...message, parts: message.parts.map((part) => ({ ...part })) });
