/** Keyboard shortcuts and the dialog that goes to a queue or job. */

import { useState } from "preact/hooks";
import { read, useRead } from "./api.ts";
import { dialog, Modal } from "./dialog.tsx";
import { number } from "./format.ts";
import { go, href } from "./route.ts";

const QUEUES_MAX = 8;

function Switcher() {
  const [text, setText] = useState("");
  const search = text.trim();
  const queues = useRead("overview", { search }, 0).data?.queues;
  async function openFirst(event: Event) {
    event.preventDefault();
    const found = (await read("overview", { search }).catch(() => undefined))?.queues ?? [];
    const first = found.find(({ name }) => name === search) ?? found[0];
    if (first === undefined && search === "") return;
    // A custom ID can be part of a queue's name.
    const mayBeId = first !== undefined && search !== "" && first.name !== search;
    const jobs = mayBeId ? await read("findJob", { id: search, reach: "holder" }).catch(() => []) : [];
    go(first && jobs.length === 0 ? href("jobs", { queue: first.name }) : href("job", { id: search }));
    dialog.set(undefined);
  }
  return (
    <Modal title="Go to a queue or job">
      <form class="stack" onSubmit={(event) => void openFirst(event)}>
        <input
          aria-label="Queue name or job ID"
          placeholder="Queue name or job ID"
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </form>
      <div>
        {queues?.slice(0, QUEUES_MAX).map(({ name, counts }) => (
          <a key={name} class="nav-link" data-row href={href("jobs", { queue: name })}>
            <span class="clip">{name}</span>
            <small>{number(counts.pending)} pending</small>
          </a>
        ))}
        {queues && queues.length > QUEUES_MAX && <small class="nav-link">More queues match. Keep typing.</small>}
        {search !== "" && (
          <a class="nav-link" data-row href={href("job", { id: search })}>
            <span class="clip">Find the job {search}</span>
            <small>In all queues</small>
          </a>
        )}
      </div>
      <div class="row spread">
        <small>
          <kbd>g</kbd> go to · <kbd>/</kbd> search · <kbd>j</kbd> <kbd>k</kbd> next and previous row
        </small>
        <button type="button" onClick={() => dialog.set(undefined)}>
          Close
        </button>
      </div>
    </Modal>
  );
}

export const openSwitcher = () => dialog.set(<Switcher />);

function moveFocus(step: number): void {
  const rows = [...(document.querySelector("dialog") ?? document).querySelectorAll<HTMLElement>("[data-row]")];
  rows[Math.max(0, rows.indexOf(document.activeElement as HTMLElement) + step)]?.focus();
}

const SHORTCUTS: Record<string, () => void> = {
  g: openSwitcher,
  "?": openSwitcher,
  j: () => moveFocus(1),
  k: () => moveFocus(-1),
  "/": () => document.querySelector<HTMLElement>("input[type=search]")?.focus(),
};

const SWITCHER_KEYS: Record<string, () => void> = { ArrowDown: () => moveFocus(1), ArrowUp: () => moveFocus(-1) };

export function onKeyDown(event: KeyboardEvent): void {
  const isTyping = (event.target as Element).matches("input:not([type=checkbox]), textarea, select");
  const pageKeys = isTyping || dialog.value ? {} : SHORTCUTS;
  const shortcut = (dialog.value?.type === Switcher ? SWITCHER_KEYS : pageKeys)[event.key];
  if (shortcut === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  shortcut();
}
