/** Streaming a job's events to a response of `node:http` or Fastify, which stand-ins play. */

import { EventEmitter } from "node:events";
import { expect, it, onTestFinished, vi } from "vitest";
import { sendWatch } from "../../../src/api/send-watch.ts";
import type { Watchable } from "../../../src/api/watch-response.ts";
import { VirtualClock } from "../../../src/integrations/testing/virtual-clock.ts";
import { EchoMQError } from "../../../src/protocol/errors.ts";
import { nodePorts } from "../../../src/runtime/platform/node-ports.ts";
import { endStreams } from "../../../src/runtime/platform/open-streams.ts";
import { throwing } from "../../support/errors.ts";

class NodeResponse extends EventEmitter {
  readonly req = { method: "GET", headers: {} as Record<string, string>, socket: { destroyed: false } };
  readonly headersSent = false;
  destroyed = false;
  hasRoom = true;
  head: unknown[] = [];
  readonly calls: string[] = [];

  writeHead(...head: unknown[]): void {
    this.head = head;
  }

  write(chunk: Uint8Array): boolean {
    this.calls.push(Buffer.from(chunk).toString());
    return this.hasRoom;
  }

  end(): void {
    this.calls.push("end");
    this.emit("close");
  }

  destroy(): void {
    this.calls.push("destroy");
    this.emit("close");
  }
}

const RETRY = "retry: 1000\n\n";
const EVENT_STREAM = expect.objectContaining({ "content-type": "text/event-stream; charset=utf-8" });
const message = (event: object) => `id: c\ndata: ${JSON.stringify({ ...event, cursor: "c" })}\n\n`;
const output = (data: unknown) => ({ type: "output", data });

/** A queue whose watch yields or throws these values. After "wait", it waits until its client leaves. */
function setup(...events: (object | "wait")[]) {
  // A stream that an earlier test file has left open must not start timers on this clock.
  endStreams()();
  const clock = new VirtualClock();
  vi.spyOn(nodePorts().clock, "after").mockImplementation((...timer) => clock.after(...timer));
  onTestFinished(() => void vi.restoreAllMocks());
  const signals: AbortSignal[] = [];
  const queue: Watchable = {
    async *watch(_id, options) {
      const signal = options!.signal as AbortSignal;
      signals.push(signal);
      for (const event of events) {
        if (signal.aborted) return;
        if (event instanceof Error) throw event;
        if (event === "wait") await new Promise((resolve) => signal.addEventListener("abort", resolve));
        else yield { ...event, cursor: "c" } as never;
      }
    },
  };
  return { clock, queue, signals, response: new NodeResponse() };
}

it("writes the headers and each event, ends the response, and leaves nothing for a shutdown", async () => {
  const { queue, response, clock } = setup(output("a"), output(2n ** 64n));
  await sendWatch(queue, "job", response);
  expect(response.head).toEqual([200, EVENT_STREAM]);
  expect(response.calls).toEqual([RETRY, message(output("a")), message(output("18446744073709551616")), "end"]);
  const after = vi.mocked(nodePorts().clock.after).mockClear();
  endStreams()();
  expect([clock.timerCount, after.mock.calls]).toEqual([0, []]);
});

it("writes the next event only when a slow client has room for it", async () => {
  const { queue, response, clock } = setup(output("a"), output("b"));
  response.hasRoom = false;
  const sending = sendWatch(queue, "job", response);
  await clock.settle();
  expect(response.calls).toEqual([RETRY]);
  response.emit("drain");
  await clock.settle();
  expect(response.calls).toEqual([RETRY, message(output("a"))]);
  response.emit("close");
  await sending;
  expect(response.calls).toEqual([RETRY, message(output("a")), "end"]);
});

it("stops watching when the client leaves", async () => {
  const { queue, response, clock, signals } = setup("wait", output("never"));
  const sending = sendWatch(queue, "job", response);
  await clock.settle();
  response.emit("drain");
  expect(signals[0]?.aborted).toBe(false);
  response.emit("close");
  await sending;
  expect([signals[0]?.aborted, response.calls]).toEqual([true, [RETRY, "end"]]);
});

it.each(["response", "socket"])("does nothing if the %s was destroyed before the call", async (part) => {
  const { queue, response, signals } = setup(output("a"));
  (part === "socket" ? response.req.socket : response).destroyed = true;
  await sendWatch(queue, "job", response);
  expect([response.head, response.calls, signals]).toEqual([[], [], []]);
});

it("answers HEAD with the headers alone", async () => {
  const { queue, response } = setup("wait");
  response.req.method = "HEAD";
  await sendWatch(queue, "job", response);
  expect([response.head, response.calls]).toEqual([[200, EVENT_STREAM], ["end"]]);
});

it.each([
  ["closed", 503, "The queue is closed"],
  ["invalid_option", 400, "Invalid job ID or Last-Event-ID"],
] as const)("passes on Last-Event-ID, and answers %s with %i", async (code, status, text) => {
  const { response } = setup();
  const watch = vi.fn(throwing(new EchoMQError(code, "no")));
  response.req.headers["last-event-id"] = "7";
  await sendWatch({ watch }, "job", response);
  expect([response.head[0], response.calls]).toEqual([status, [text, "end"]]);
  expect(watch).toHaveBeenCalledWith("job", expect.objectContaining({ after: "7" }));
});

it.each([new Error("bug"), new EchoMQError("unsupported", "no")])("rejects with %s", async (error) => {
  await expect(sendWatch({ watch: throwing(error) }, "job", setup().response)).rejects.toBe(error);
});

it.each([
  [new EchoMQError("closed", "no"), 0],
  [new Error("no"), 1],
])("ends the stream if the watch throws %s, and logs %i lines", async (error, count) => {
  const { queue, response } = setup(error);
  const log = vi.spyOn(nodePorts().logger, "error").mockReturnValue();
  await sendWatch(queue, "job", response);
  expect(response.calls).toEqual([RETRY, "end"]);
  expect(log.mock.calls).toEqual(
    count === 0 ? [] : [[expect.stringContaining("Could not stream"), { id: "job", error }]],
  );
});

it.each([
  ["was cancelled", { cancelled: true }, '"The job was cancelled","cancelled":true'],
  ["failed", {}, '"The job failed"'],
  ["was rejected", { error: "UnrecoverableError: no\n    at secret" }, '"no"'],
])("sends only a text for callers as the error of a dead job that %s", async (_, fields, sent) => {
  const { queue, response } = setup({ type: "dead", error: "Error: no\n    at secret", ...fields });
  await sendWatch(queue, "job", response);
  expect(response.calls[1]).toBe(`id: c\ndata: {"type":"dead","error":${sent},"cursor":"c"}\n\n`);
});

it("sends a fixed text for the error that blocks a job", async () => {
  const blocked = (error: string) => ({ type: "state", blocked: { stopped: false, error } });
  const { queue, response } = setup(blocked("Error: no\r\n    at secret"));
  await sendWatch(queue, "job", response);
  expect(response.calls[1]).toBe(message(blocked("The job is blocked")));
});

it.each([
  [true, [RETRY, "end"], [RETRY, "end"]],
  [false, [RETRY], [RETRY, "destroy"]],
])("in a shutdown, with a client that reads: %s, ends within a second", async (hasRoom, early, late) => {
  const { queue, response, clock } = setup("wait");
  response.hasRoom = hasRoom;
  const sending = sendWatch(queue, "job", response);
  await clock.settle();
  endStreams()();
  await clock.advance(999);
  expect(response.calls).toEqual(early);
  await clock.advance(1);
  await sending;
  expect(hasRoom ? response.calls : response.calls.slice(0, 2)).toEqual(late);
});

it("goes through Fastify's own reply, and resolves when its response has closed", async () => {
  const { queue, response: raw, clock } = setup(output("a"));
  const reply = { raw, code: vi.fn().mockReturnThis(), headers: vi.fn().mockReturnThis(), send: vi.fn() };
  const onSent = vi.fn();
  const sending = sendWatch(queue, "job", reply).then(onSent);
  const body = await new Response(reply.send.mock.calls[0]![0] as ReadableStream).text();
  await clock.settle();
  expect([reply.code.mock.calls, reply.headers.mock.calls]).toEqual([[[200]], [[EVENT_STREAM]]]);
  expect([body, raw.calls, onSent.mock.calls]).toEqual([RETRY + message(output("a")), [], []]);
  raw.emit("close");
  await sending;
});
