/** Collects the events of a watch, and shows what a page that follows them would have. */

import type { WatchEvent } from "../../../../src/index.ts";

/** Starts to read a watch. `done` resolves with all its events. */
export function collect(watch: AsyncIterable<WatchEvent>) {
  const events: WatchEvent[] = [];
  const read = async () => {
    for await (const event of watch) events.push(event);
    return events;
  };
  return { events, done: read() };
}

/** The chunks that no reset has discarded. */
export function shown(events: readonly WatchEvent[]): unknown[] {
  let chunks: (WatchEvent & { type: "output" })[] = [];
  for (const event of events) {
    if (event.type === "output") chunks.push(event);
    if (event.type === "reset") chunks = chunks.filter(({ part }) => event.part !== undefined && part !== event.part);
  }
  return chunks.map(({ data }) => data);
}

/** One short line for each event of these types, or for all. */
export function lines(events: readonly WatchEvent[], ...types: WatchEvent["type"][]): string[] {
  return events.filter(({ type }) => types.length === 0 || types.includes(type)).map(lineOf);
}

function lineOf(event: WatchEvent): string {
  if (event.type === "state") return event.state;
  if (event.type === "step") return `step ${event.name} ${event.state}`;
  if (event.type === "progress") return `progress ${JSON.stringify(event.progress)}`;
  if (event.type === "output") return String(event.data);
  if (event.type === "reset") return `reset ${event.step ?? (event.part === undefined ? "all" : "handler")}`;
  if (event.type === "omitted") return `omitted ${event.what}`;
  if (event.type === "completed") return `end ${JSON.stringify(event.result)}`;
  return event.type === "dead" ? `end ${event.error.split("\n")[0]}` : "gone";
}
