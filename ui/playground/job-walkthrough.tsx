/** Steps through a job's life and highlights the keys that change. */

import { useEffect, useState } from "preact/hooks";
import { Badge, Card, Code, Empty, ExplainState, Notice } from "../component/surfaces.tsx";
import { JOB_KEY, Sandbox, STEPS, type StoredKey } from "./sandbox.ts";

const start = () => ({
  sandbox: new Sandbox(),
  done: 0,
  reply: "",
  keys: [] as StoredKey[],
  before: [] as StoredKey[],
});

/** The fields of a new job: the value that each starts with, and its role. */
const FIELDS = new Map([
  [
    "state",
    'Starts as "pending". It is the job\'s place in its life cycle, and each command that moves the job rewrites it.',
  ],
  ["attempts", 'Starts as "0". Each claim adds one, and the new value is that worker\'s fencing token.'],
  ["payload", "Starts as the bytes that you enqueue. The server does not interpret them."],
  ["data", "There is no such field. Your data is stored as payload, so this read returns nothing."],
]);

function FieldReader({ sandbox, done }: { sandbox: Sandbox; done: number }) {
  const [field, setField] = useState("payload");
  const [value, setValue] = useState("");
  useEffect(() => void sandbox.readField(field).then(setValue), [sandbox, done, field]);
  return (
    <Card title="Read a field">
      <div class="pad stack">
        <p class="muted">Every client uses the same field names. Pick a field to read about it.</p>
        <div class="row">
          {[...FIELDS.keys()].map((name) => (
            <button type="button" key={name} aria-pressed={name === field} onClick={() => setField(name)}>
              {name}
            </button>
          ))}
        </div>
        <p aria-live="polite">{FIELDS.get(field) ?? "A new job has only state, attempts and payload."}</p>
        <label class="field">
          Field name
          <input value={field} onInput={(event) => setField(event.currentTarget.value)} />
        </label>
      </div>
      <Code>
        {`> HGET ${JOB_KEY} ${field}\n`}
        <output class="link">{value}</output>
      </Code>
    </Card>
  );
}

function KeyCard({ now, before }: { now: StoredKey; before: StoredKey | undefined }) {
  const values = Object.entries(now.entries).map(
    ([name, value]) =>
      [name, <code key={name}>{before?.entries[name] === value ? value : <mark>{value}</mark>}</code>] as const,
  );
  return (
    <Card
      title={now.key}
      tools={
        <>
          {!before && <Badge tone="good">new</Badge>}
          <Badge>{now.type}</Badge>
        </>
      }
    >
      <ExplainState of={Object.fromEntries(values)} />
    </Card>
  );
}

export function JobWalkthrough() {
  const [{ sandbox, done, reply, keys, before }, setState] = useState(start);
  const [payload, setPayload] = useState('{"order":1042}');
  const last = STEPS[done - 1];
  async function advance() {
    const result = await STEPS[done]?.run(sandbox.jobs, payload);
    setState({ sandbox, done: done + 1, reply: String(result), keys: await sandbox.readKeys(), before: keys });
  }
  function reset() {
    void sandbox.engine.close();
    setState(start());
  }
  const deleted = before.filter((old) => !keys.some(({ key }) => key === old.key));
  return (
    <Card
      title="2. Follow a job"
      tools={
        <button type="button" onClick={reset}>
          Start over
        </button>
      }
    >
      <div class="pad stack">
        <label class="field">
          Payload
          <input value={payload} readOnly={done > 0} onInput={(event) => setPayload(event.currentTarget.value)} />
        </label>
        <div class="row">
          {STEPS.map(({ label }, at) => (
            <button
              type="button"
              key={label}
              class={at === done ? "primary" : ""}
              disabled={at !== done}
              onClick={() => void advance()}
            >
              {label}
            </button>
          ))}
        </div>
        <div aria-live="polite">
          {last && (
            <Notice tone={reply === "stale" ? "warn" : "good"} title={`${last.command} returned ${reply}`}>
              {last.note}
            </Notice>
          )}
        </div>
        <div class="halves">
          <div class="stack">
            {done === 0 && <Empty title="No keys yet">Enqueue the job to create them.</Empty>}
            {keys.map((now) => (
              <KeyCard key={now.key} now={now} before={before.find(({ key }) => key === now.key)} />
            ))}
            {deleted.map(({ key }) => (
              <div key={key} class="row spread">
                <del class="muted">{key}</del>
                <Badge tone="bad">deleted</Badge>
              </div>
            ))}
          </div>
          <div>
            <FieldReader sandbox={sandbox} done={done} />
          </div>
        </div>
      </div>
    </Card>
  );
}
