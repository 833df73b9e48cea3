/** Reads the events of `watchResponse`. Unlike `EventSource`, it sends headers and continues after a 502. */

import type { WatchEvent } from "../../features/output/watch-event.ts";
import type { BrowserPorts } from "./browser-ports.ts";

/** The delay before a reconnect doubles from the first value to the second. */
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 5000;

/** A connection has broken if it misses three of the server's keep-alive comments. */
const SILENCE_MS_MAX = 45_000;

interface Source extends BrowserPorts {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

/** Ends after the job's last event, or on `signal`. Throws for a response that a retry cannot change. */
export async function* remoteWatch<Chunk>(source: Source): AsyncGenerator<WatchEvent<Chunk>, void, undefined> {
  const headers = { ...source.headers };
  for (let retryMs = RETRY_MS_MIN; !source.signal.aborted; retryMs = Math.min(retryMs * 2, RETRY_MS_MAX)) {
    for await (const line of linesOf({ ...source, headers })) {
      if (!line.startsWith("data: ")) continue;
      const event = JSON.parse(line.slice("data: ".length)) as WatchEvent<Chunk>;
      headers["last-event-id"] = event.cursor;
      retryMs = RETRY_MS_MIN;
      yield event;
      if (event.type === "completed" || event.type === "dead" || event.type === "gone") return;
    }
    if (!source.signal.aborted) await new Promise<void>((resolve) => source.clock.after(retryMs, resolve));
  }
}

/** The complete lines of one connection. A network error only ends them. */
async function* linesOf({ url, headers, signal, clock, request }: Source): AsyncGenerator<string, void, undefined> {
  const connection = new AbortController();
  const cut = (): void => connection.abort();
  const unlessBroken = <Value>(reading: Promise<Value>): Promise<Value | undefined> => {
    const timer = clock.after(SILENCE_MS_MAX, cut);
    return reading.catch(() => undefined).finally(() => timer.cancel());
  };
  signal.addEventListener("abort", cut);
  try {
    const response = await unlessBroken(request(url, { headers, signal: connection.signal }));
    if (response === undefined || response.status >= 500 || response.status === 429) return;
    if (response.body === null || response.headers.get("content-type")?.startsWith("text/event-stream") !== true) {
      throw new Error(`${url} answered with status ${response.status} and no event stream`);
    }
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ""; ; ) {
      const text = (await unlessBroken(reader.read()))?.value;
      if (text === undefined) return;
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      yield* lines;
    }
  } finally {
    signal.removeEventListener("abort", cut);
    cut();
  }
}
