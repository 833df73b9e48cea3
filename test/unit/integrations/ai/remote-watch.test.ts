/** How a page follows a job over HTTP: reconnects, CORS failures and the stream that `readAnswer` returns. */

import { setImmediate } from "node:timers/promises";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { browserPorts, type RequestOptions } from "../../../../src/integrations/ai/browser-ports.ts";
import { readAnswer } from "../../../../src/integrations/ai/index.ts";
import { remoteWatch } from "../../../../src/integrations/ai/remote-watch.ts";
import { VirtualClock } from "../../../../src/integrations/testing/index.ts";
import { collect } from "../../features/output/watcher.ts";

const headers = { "content-type": "text/event-stream; charset=utf-8" };
const textOf = (events: object[]) => events.map((event) => `id: 1\ndata: ${JSON.stringify(event)}\n\n`).join("");
const sending = (...events: object[]) => new Response(textOf(events), { headers });
const unreachable = () => Promise.reject(new TypeError("Failed to fetch"));

/** A response that stays open until its request is aborted. */
function openResponse(signal: AbortSignal) {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
    start: (stream) => signal.addEventListener("abort", () => stream.error(signal.reason)),
  });
  const writer = writable.getWriter();
  const send = (bytes: Uint8Array) => void writer.write(bytes).catch(() => {});
  return { response: new Response(readable, { headers }), send };
}

function watching(reply: (count: number, options: RequestOptions) => Response | Promise<Response>, isForeign = false) {
  const clock = new VirtualClock({ now: 0 });
  const leaving = new AbortController();
  const requests: (RequestOptions & { at: number })[] = [];
  const { events, done } = collect(
    remoteWatch({
      url: "/answer",
      headers: { authorization: "me" },
      signal: leaving.signal,
      clock,
      mayBeBlocked: () => isForeign,
      request: async (_, options) => await reply(requests.push({ ...options, at: clock.now() }), options),
    }),
  );
  const ending = done.then(
    () => "ended",
    (error: unknown) => error,
  );
  return { clock, leaving, requests, events, ending, times: () => requests.map(({ at }) => at) };
}

describe("a watch", () => {
  it.each([429, 500, 0])("waits twice as long after each status %i, up to five seconds", async (status) => {
    const { clock, times } = watching(() => (status === 0 ? unreachable() : new Response("", { status })));
    await clock.advance("18s");
    expect(times()).toEqual([0, 500, 1500, 3500, 7500, 12_500, 17_500]);
  });

  it("reconnects quickly again after an event, and adds its cursor to the headers", async () => {
    const event = { type: "output", cursor: "g-1" };
    const { clock, requests } = watching((count) => (count === 3 ? sending(event) : unreachable()));
    await clock.advance("3s");
    const [fresh, resuming] = [{ authorization: "me" }, { authorization: "me", "last-event-id": "g-1" }];
    expect(requests.map(({ at, headers, signal }) => [at, headers, signal.aborted])).toStrictEqual([
      [0, fresh, true],
      [500, fresh, true],
      [1500, fresh, true],
      [2000, resuming, true],
      [3000, resuming, true],
    ]);
  });

  it.each([
    [200, () => new Response("<html>", { headers: { "content-type": "text/html" } })],
    [200, () => new Response(new Uint8Array(1))],
    [204, () => new Response(null, { status: 204, headers })],
    [499, () => new Response("", { status: 499 })],
  ])("gives up on status %i without an event stream (%#)", async (status, reply) => {
    const { ending } = watching(reply);
    expect(await ending).toEqual(new Error(`/answer answered with status ${status} and no event stream`));
  });

  it("joins an event that arrives byte by byte, and skips comments", async () => {
    const event = { type: "completed", result: "é", cursor: "-0" };
    const { ending, events, requests, clock } = watching((_, { signal }) => {
      const { response, send } = openResponse(signal);
      for (const byte of Buffer.from(`:\n\n${textOf([event])}`)) send(Uint8Array.of(byte));
      return response;
    });
    expect([await ending, events]).toEqual(["ended", [event]]);
    expect([requests[0]?.signal.aborted, clock.timerCount]).toEqual([true, 0]);
  });

  it("reconnects after 45 seconds without even a comment", async () => {
    const senders: ((bytes: Uint8Array) => void)[] = [];
    const { clock, times } = watching((_, { signal }) => {
      const { response, send } = openResponse(signal);
      senders.push(send);
      return response;
    });
    await clock.advance("44s");
    senders[0]!(Buffer.from(":\n\n"));
    await clock.advance("1m");
    expect(times()).toEqual([0, 89_500]);
  });

  it("closes its connection and leaves no timer when the page leaves", async () => {
    const { clock, leaving, ending, requests } = watching((_, { signal }) => openResponse(signal).response);
    await clock.settle();
    leaving.abort();
    expect([await ending, clock.timerCount]).toEqual(["ended", 0]);
    expect(requests.map(({ signal }) => signal.aborted)).toEqual([true]);
  });
});

describe("a watch of another origin", () => {
  it.each([
    [0, 5, 7500],
    [1, 16, 62_500],
  ])("with %i responses gives up after %i requests and %i ms", async (responses, count, lastAt) => {
    const { clock, ending, times } = watching((at) => (at <= responses ? sending() : unreachable()), true);
    await clock.advance("2m");
    expect([times().length, times().at(-1)]).toEqual([count, lastAt]);
    expect(await ending).toMatchObject({ code: "disconnected", message: expect.stringContaining("CORS") });
  });

  const output = (cursor: string) => ({ type: "output", cursor });
  const known = output("g-20000002");
  const end = { type: "completed", cursor: "g-20000002-end" };
  const expired = { type: "completed", cursor: "-0-end" };
  const reset = { type: "reset", cursor: "-0" };

  it.each<[string, object[], object[]]>([
    [
      "gets the steps again without losing its place",
      [{ type: "state", cursor: "-0" }, { type: "step", cursor: "-0" }, output("g-20000001"), known, end],
      [{ type: "step", cursor: known.cursor }, end],
    ],
    ["starts over if the output has expired", [expired], [reset, expired]],
    ["starts over if the job ends without the last chunk", [end], [reset, end]],
    ["starts over if another output is longer", [output("h-30000003"), end], [reset, output("h-30000003"), end]],
    [
      "starts over if the job ends beyond the last chunk",
      [{ ...end, cursor: "g-30000003-end" }],
      [reset, { ...end, cursor: "g-30000003-end" }],
    ],
  ])("that cannot send Last-Event-ID %s", async (_, whole, expected) => {
    const { clock, events } = watching((count, options) => {
      if ("last-event-id" in options.headers) return unreachable();
      return count === 1 ? sending(known) : sending(...whole);
    }, true);
    await clock.advance("2s");
    expect(events).toEqual([known, ...expected]);
  });

  it("does not start from the beginning if the server accepts Last-Event-ID", async () => {
    const { clock, events, requests } = watching((count) => sending(count === 1 ? known : end), true);
    await clock.advance("2s");
    expect([events, requests.length]).toEqual([[known, end], 2]);
  });

  const page = { href: "http://localhost:1/chat", origin: "http://localhost:1" };

  it.each([
    [page, { onLine: true }, "http://localhost:2/answer", true],
    [page, { onLine: true }, "/answer", false],
    [page, { onLine: false }, "http://localhost:2/answer", false],
    [page, undefined, "http://localhost:2/answer", false],
    [undefined, { onLine: true }, "http://localhost:2/answer", false],
  ])("at %j with the navigator %j blames CORS for %s: %s", (location, navigator, url, isBlamed) => {
    onTestFinished(() => void vi.unstubAllGlobals());
    vi.stubGlobal("location", location).stubGlobal("navigator", navigator);
    expect(browserPorts().mayBeBlocked(url)).toBe(isBlamed);
  });
});

describe("readAnswer", () => {
  async function reading(options?: Parameters<typeof readAnswer>[1]) {
    onTestFinished(() => void vi.useRealTimers().unstubAllGlobals());
    const requests: { url: string; init: RequestInit; send: (bytes: Uint8Array) => void }[] = [];
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    vi.stubGlobal("fetch", async (url: string, init: RequestInit) => {
      const { response, send } = openResponse(init.signal!);
      requests.push({ url, init, send });
      return response;
    });
    const reader = readAnswer<{ type: string }>("/answer", options).getReader();
    onTestFinished(() => reader.cancel());
    const shown: string[] = [];
    const read = async () => {
      for (let next = await reader.read(); !next.done; next = await reader.read()) shown.push(next.value.type);
    };
    const done = read();
    await setImmediate();
    /** Returns the chunks that the page gets from these events, and in the time after them. */
    async function readAfter(ms: number, ...events: object[]): Promise<string> {
      if (events.length > 0) requests[0]!.send(Buffer.from(textOf(events)));
      await setImmediate();
      vi.advanceTimersByTime(ms);
      await setImmediate();
      return shown.splice(0).join(" ");
    }
    return { requests, reader, done, readAfter };
  }

  const written = (types: string) =>
    types.split(" ").map((type) => ({ type: "output", data: { type }, part: "a", step: "a", cursor: "g-1" }));

  it.each([
    [undefined, { headers: {} }],
    [
      { headers: { authorization: "me" }, credentials: "include" },
      { headers: { authorization: "me" }, credentials: "include" },
    ],
  ] as const)("with the options %j streams a message, and ends with the job", async (options, init) => {
    const { requests, readAfter, done } = await reading(options);
    expect(await readAfter(0, { type: "state" }, ...written("one two"))).toBe("start one two");
    expect(await readAfter(0, { type: "completed" })).toBe("finish");
    await done;
    expect(requests.map(({ url, init }) => [url, init])).toStrictEqual([
      ["/answer", { ...init, signal: expect.any(AbortSignal) }],
    ]);
  });

  it("makes a completed step final after a second without events", async () => {
    const { readAfter } = await reading();
    const calls = written("start-step finish-step start-step finish-step");
    expect(await readAfter(2000, ...calls)).toBe("start start-step finish-step finish-step");
    expect(await readAfter(999, { type: "step", name: "a", state: "completed" })).toBe("");
    expect(await readAfter(999, { type: "progress" })).toBe("");
    expect(await readAfter(1)).toBe("reset-step finish-step start-step finish-step");
  });

  it("closes its connection for good when it is cancelled", async () => {
    const { requests, reader, readAfter } = await reading();
    await reader.cancel();
    expect([await readAfter(60_000), requests.map(({ init }) => init.signal?.aborted)]).toEqual(["", [true]]);
  });
});
