/** The chat page. A turn has the ID of its question. The tab saves the chat up to its last question, for a reload. */

import { useChat } from "@ai-sdk/react";
import { isToolUIPart } from "ai";
import { readAnswer } from "echomq/ai";
import { useState } from "react";
import { createRoot } from "react-dom/client";

const saved = () => JSON.parse(sessionStorage.getItem("chat") ?? "[]");
const turnUrl = () => `/turns/${saved().at(-1).id}`;

async function post(url, body = {}) {
  const headers = { "content-type": "application/json" };
  const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`The server answered ${response.status}. Please try again.`);
}

const transport = {
  resumeStreamIsReplay: true,
  async sendMessages({ messages }) {
    sessionStorage.setItem("chat", JSON.stringify(messages));
    const turns = messages.filter(({ role }) => role === "user").map(({ id }) => id);
    await post(turnUrl(), { question: messages.at(-1).parts[0].text, earlier: turns.slice(-21, -1) });
    return readAnswer(turnUrl());
  },
  reconnectToStream: async () => (saved().length > 0 ? readAnswer(turnUrl()) : null),
};

function Part({ part, onDecide }) {
  if (part.type === "text") return <p>{part.text}</p>;
  if (!isToolUIPart(part)) return null;
  if (part.state !== "approval-requested" || !onDecide) return <pre>{`${part.type}: ${part.state}`}</pre>;
  return (
    <fieldset>
      <legend>Refund order {part.input.orderId}?</legend>
      <button type="button" onClick={() => onDecide({ id: part.approval.id, approved: true })}>
        Approve
      </button>
      <button type="button" onClick={() => onDecide({ id: part.approval.id, approved: false })}>
        Reject
      </button>
    </fieldset>
  );
}

function Chat() {
  const [initial] = useState(saved);
  const [problem, setProblem] = useState();
  const { messages, sendMessage, status, error } = useChat({ transport, messages: initial, resume: true });
  const isBusy = status === "submitted" || status === "streaming";
  const act = (action, body) => post(`${turnUrl()}/${action}`, body).then(setProblem, setProblem);
  const decide = (decision) => act("decision", decision);
  return (
    <>
      {messages.map(({ id, role, parts }) => (
        <section key={id} className={role} style={{ fontWeight: role === "user" ? 600 : 400 }}>
          {[...parts.entries()].map(([position, part]) => (
            <Part key={position} part={part} onDecide={isBusy && id === messages.at(-1).id && decide} />
          ))}
        </section>
      ))}
      <p role="alert">{(problem ?? error)?.message}</p>
      <form action={(form) => void sendMessage({ text: form.get("question") })}>
        <input name="question" aria-label="Question" defaultValue="My lamp arrived broken." size="40" required />
        <button type="submit" disabled={isBusy}>
          Ask
        </button>
        <button type="button" disabled={!isBusy} onClick={() => void act("stop")}>
          Stop
        </button>
      </form>
    </>
  );
}

createRoot(document.querySelector("main")).render(<Chat />);
