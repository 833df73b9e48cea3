/** Builds a key and runs the client and server checks on it. */

import { useState } from "preact/hooks";
import { causeText } from "../../src/protocol/cause-text.ts";
import { checkLayout, hashtag, isValidQueue, jobKey, queueFromKey, queueKey, slot } from "../../src/protocol/index.ts";
import { NO_JOB_ID } from "../../src/transition/store/jobs/job.ts";
import { Card, ExplainState, Notice } from "../component/surfaces.tsx";
import { SAMPLE_ID } from "./sandbox.ts";

const START = { queue: "orders", type: "pending", id: SAMPLE_ID };
const TYPES = ["pending", "active", "schedule", "dead", "meta", "job:"];
const PRESETS = {
  orders: {},
  "Empty name": { queue: "" },
  "a}b": { queue: "a}b" },
  "With a colon": { queue: "eu:orders" },
  "Job key": { type: "job:" },
  "ID without JOB": { type: "job:", id: SAMPLE_ID.replace("JOB", "USR") },
};

const SEGMENTS = {
  prefix:
    "The fixed start of every key. The client writes it, and the server's layout check requires it byte for byte.",
  queue:
    "The queue's name in braces is the hash tag. It puts all keys of the queue in one cluster slot, so one atomic command can move a job between them.",
  type: "The key's role in its queue: pending lists the ready jobs, active the claimed ones and schedule the delayed ones. job: is the hash of one job.",
  "job ID":
    "14 bytes: the prefix JOB and 11 Base62 digits, which sort by creation time. The client checks all 14. The command checks the prefix again.",
};

type Segment = keyof typeof SEGMENTS;
type Parts = typeof START;

function clientError({ queue, type, id }: Parts): string | undefined {
  if (!isValidQueue(queue)) return "A queue name cannot contain a brace or NUL. A brace would change the hash tag.";
  try {
    if (type === "job:") jobKey(queue, id);
    return undefined;
  } catch (error) {
    return causeText(error);
  }
}

function serverError({ queue, type, id }: Parts, key: string): string | undefined {
  if (type === "job:") {
    const layoutError = checkLayout("ENQUEUE", [key, queueKey(queue, "pending")], [id, "{}"]);
    if (layoutError !== undefined || id.startsWith("JOB")) return layoutError;
    return `The layout matches, but ENQUEUE takes only IDs that start with JOB. It replies "${NO_JOB_ID}".`;
  }
  if (queueFromKey(key, type) !== undefined) return undefined;
  return queue === ""
    ? "Empty braces are not a hash tag, so this queue's keys would be spread over several slots."
    : "The key does not split into a valid queue name and this type. Nothing is written.";
}

function Verdict({ side, error, children }: { side: string; error: string | undefined; children: string }) {
  return (
    <Notice tone={error ? "bad" : "good"} title={`${side} check: ${error ? "rejected" : "accepted"}`}>
      {error ?? children}
    </Notice>
  );
}

function Anatomy(parts: Parts) {
  const { queue, type, id } = parts;
  const key = queueKey(queue, type === "job:" ? type + id : type);
  const [wanted, pick] = useState<Segment>("prefix");
  const picked = wanted === "job ID" && type !== "job:" ? "type" : wanted;
  const segments: [label: Segment, text: string, tone: string][] = [
    ["prefix", "emq:", "active"],
    ["queue", `{${queue}}`, "pending"],
    ["type", `:${type}`, "good"],
  ];
  if (type === "job:") segments.push(["job ID", id, "warn"]);
  return (
    <div class="stack" aria-live="polite">
      <div>
        <div class="segments canvas">
          {segments.map(([label, text, tone]) => (
            <button
              type="button"
              key={label}
              class={`segment ${tone}`}
              aria-pressed={label === picked}
              onClick={() => pick(label)}
            >
              <code>{text}</code>
              <small>{label}</small>
            </button>
          ))}
        </div>
        <p class="explanation">
          <strong>{picked}:</strong> {SEGMENTS[picked]} <span class="muted">Pick a segment to read about it.</span>
        </p>
        <ExplainState
          of={{
            Key: <code>{key}</code>,
            "Hash tag": hashtag(key) === key ? "None: the whole key is hashed" : <code>{hashtag(key)}</code>,
            "Cluster slot": slot(key),
          }}
        />
      </div>
      <div class="halves">
        <Verdict side="Client" error={clientError(parts)}>
          The name contains no brace or NUL, so the key can be built.
        </Verdict>
        <Verdict side="Server" error={serverError(parts, key)}>
          The layout matches, and all keys of this queue share one slot.
        </Verdict>
      </div>
    </div>
  );
}

export function KeyBuilder() {
  const [parts, setParts] = useState(START);
  const bind = (name: keyof Parts) => ({
    value: parts[name],
    onInput: (event: { currentTarget: { value: string } }) => setParts({ ...parts, [name]: event.currentTarget.value }),
  });
  const presets = Object.entries(PRESETS).map(([label, preset]) => (
    <button type="button" key={label} onClick={() => setParts({ ...START, ...preset })}>
      {label}
    </button>
  ));
  return (
    <Card title="1. Build a key" tools={presets}>
      <div class="pad stack">
        <div class="fields">
          <label class="field">
            Queue name
            <input maxLength={256} {...bind("queue")} />
          </label>
          <label class="field">
            Key type
            <select {...bind("type")}>
              {TYPES.map((type) => (
                <option key={type}>{type}</option>
              ))}
            </select>
          </label>
          {parts.type === "job:" && (
            <label class="field">
              Job ID
              <input maxLength={64} {...bind("id")} />
            </label>
          )}
        </div>
        <Anatomy {...parts} />
      </div>
    </Card>
  );
}
