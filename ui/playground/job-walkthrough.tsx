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

function FieldReader({ sandbox, done }: { sandbox: Sandbox; done: number }) {
  const [field, setField] = useState("payload");
  const [value, setValue] = useState("");
  useEffect(() => void sandbox.readField(field).then(setValue), [sandbox, done, field]);
  return (
    <Card title="Read a field">
      <div class="pad stack">
        <p class="muted">
          Every client uses the same field names. Your data is stored as <code>payload</code>, so reading{" "}
          <code>data</code> returns nothing.
        </p>
        <div class="row">
          {["state", "attempts", "payload", "data"].map((name) => (
            <button type="button" key={name} aria-pressed={name === field} onClick={() => setField(name)}>
              {name}
            </button>
          ))}
        </div>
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
