/** The name and the JSON of a new job or message. Choosing a known name fills in the JSON, unless it has been edited. */

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { type Output, read } from "../api.ts";

type Suggestion = Output<"jobSuggestions">[number];

/** More names are only in the input's list. */
const BUTTONS_MAX = 8;

const KINDS = {
  job: { label: "Payload (JSON)", empty: "{}", rows: 10 },
  message: { label: "Data (JSON)", empty: "", rows: 6 },
};

interface Start {
  text: string;
  source?: string;
}

/** A payload that is redacted, truncated or not JSON is no use as a start. */
async function startOf(
  queue: string,
  kind: keyof typeof KINDS,
  { example, last }: Partial<Suggestion>,
): Promise<Start> {
  if (example !== undefined) return { text: example, source: "Starts from the schema. Fill in the values." };
  const field = kind === "job" ? "payload" : "result";
  const { preview } = (last && (await read("content", { queue, field, ...last }).catch(() => undefined))) ?? {};
  if (preview?.kind !== "json") return { text: KINDS[kind].empty };
  return { text: preview.text, source: `Copied from an earlier ${kind} of this name. Check every value.` };
}

interface Props {
  queue: string;
  kind: keyof typeof KINDS;
  suggestions: Suggestion[];
  /** The name to start with. By default, the only known one. */
  initial?: string;
  /** Fields to show beside the name. */
  children?: ComponentChildren;
}

export function SuggestedFields({ queue, kind, suggestions, initial, children }: Props) {
  const { label, empty, rows } = KINDS[kind];
  const [typedName, setName] = useState<string>();
  const [edited, setEdited] = useState<string>();
  const [start, setStart] = useState<Start>({ text: empty });
  const name = typedName ?? initial ?? (suggestions.length === 1 ? suggestions[0]?.name : undefined) ?? "";
  // A definition can declare a family of messages, such as `approve-*`.
  const chosen = suggestions.find(
    (one) => one.name === name || (one.name.endsWith("*") && name.startsWith(one.name.slice(0, -1))),
  );
  useEffect(() => {
    let isCurrent = true;
    void startOf(queue, kind, chosen ?? {}).then((found) => isCurrent && setStart(found));
    return () => {
      isCurrent = false;
    };
  }, [JSON.stringify(chosen)]);
  return (
    <>
      <label class="field">
        Name
        <input
          name="name"
          list="known-names"
          required
          autocomplete="off"
          value={name}
          onInput={(event) => setName(event.currentTarget.value)}
        />
      </label>
      {children}
      <datalist id="known-names">
        {suggestions.map((one) => (
          <option key={one.name} value={one.name} />
        ))}
      </datalist>
      {suggestions.length > 1 && (
        <div class="row full">
          {suggestions.slice(0, BUTTONS_MAX).map((one) => (
            <button
              key={one.name}
              type="button"
              class="small"
              aria-pressed={one === chosen}
              onClick={() => setName(one.name.replace(/\*$/, ""))}
            >
              <span class="clip">{one.name || "(unnamed)"}</span>
            </button>
          ))}
        </div>
      )}
      <label class="field full">
        {label}
        <textarea
          name="payload"
          rows={rows}
          required={kind === "job"}
          placeholder={kind === "job" ? undefined : "Optional"}
          spellcheck={false}
          value={edited ?? start.text}
          onInput={(event) => setEdited(event.currentTarget.value)}
        />
      </label>
      {edited === undefined && start.source && <small class="full">{start.source}</small>}
    </>
  );
}
