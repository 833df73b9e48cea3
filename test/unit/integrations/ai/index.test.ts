/** The AI SDK glue on its own. test/web/examples.long.test.ts runs it with the SDK. */

import { expect, it } from "vitest";
import { type AnswerChunk, AnswerChunks } from "../../../../src/integrations/ai/answer-chunks.ts";
import { writeAnswer } from "../../../../src/integrations/ai/index.ts";
import { remoteWatch } from "../../../../src/integrations/ai/remote-watch.ts";
import { collect } from "../../features/output/watcher.ts";
import { stepWorld } from "../../features/steps/step-world.ts";

const streamOf = (types: string, fields = {}) =>
  new ReadableStream<AnswerChunk>({
    start(stream) {
      for (const type of types.split(" ")) stream.enqueue({ type, ...fields });
      stream.close();
    },
  });

it.each(["error", "abort", "tool-output-error", "too large"])(
  "retries a step after %s, and takes back only its text",
  async (fault) => {
    const failing = `start-step b finish-step start-step c ${fault === "too large" ? "x".repeat(300_000) : fault} d`;
    const calls = ["start start-step a finish-step finish", failing, "start-step e"];
    const { queue, started, finished } = stepWorld(async (_, { step, output }) => {
      for (const name of ["first", "second"]) await step.run(name, () => writeAnswer(output, streamOf(calls.shift()!)));
    });
    const { id } = await finished(await started());
    const answer = new AnswerChunks();
    const sent: AnswerChunk[] = [];
    for await (const event of queue.watch<AnswerChunk>(id)) sent.push(...answer.of(event));
    expect(sent.map(({ type }) => type).join(" ")).toBe(
      "start-step a finish-step start-step b finish-step c reset-step e finish",
    );
  },
);

it("sends again what a reset spares, and fails if it cannot take text back", () => {
  const answer = new AnswerChunks();
  const write = (part: string, type: string) =>
    answer.of({ type: "output", data: { type }, part, step: part, cursor: "" });
  const reset = (part: string) => answer.of({ type: "reset", part, step: part, cursor: "" }).map(({ type }) => type);
  write("model", "text");
  write("tool", "result");
  expect(reset("tool")).toEqual(["reset-step", "text"]);
  write("next", "start-step");
  expect(reset("model")).toEqual(["error"]);
});

it.each([
  ["a fallback step", "a:start-step a:half b:start-step b:whole", "start-step half reset-step whole finish"],
  [
    "a fallback within a step",
    "a:start-step a:one a:finish-step a:start-step a:half a:start-step a:two",
    "start-step one finish-step half reset-step one finish-step two finish",
  ],
  ["two calls at once", "a:start-step b:start-step b:one a:two", "start-step reset-step one error finish"],
  ["expired output", "", "error"],
])("does not show a wrong answer after %s", (_, written, expected) => {
  const answer = new AnswerChunks();
  const sent = [...written.matchAll(/(\w):(\S+)/g)].flatMap(([, part = "", type = ""]) =>
    answer.of({ type: "output", data: { type }, part, step: part, cursor: "" }),
  );
  sent.push(...answer.of({ type: "completed", result: undefined, cursor: "" }));
  expect(sent.map(({ type }) => type).join(" ")).toBe(expected);
});

it("keeps the metadata of a message's start and finish", async () => {
  const written: unknown[] = [];
  const messageMetadata = { tokens: 2 };
  await writeAnswer(async (chunk) => void written.push(chunk), streamOf("start finish", { messageMetadata }));
  expect(written).toEqual(Array.from({ length: 2 }, () => ({ type: "message-metadata", messageMetadata })));
});

it("continues after a cut line, a 502 and silence, and gives up on a 401", async () => {
  const { world } = stepWorld(() => {});
  const cursors: unknown[] = [];
  const cut = new Response('data: {"type":"output","cursor":"g-1"}\n\ndata: {"ty', {
    headers: { "content-type": "text/event-stream" },
  });
  const responses = [cut, new Response("", { status: 502 }), undefined, new Response("", { status: 401 })];
  const { events, done } = collect(
    remoteWatch({
      url: "/answer",
      headers: {},
      signal: new AbortController().signal,
      clock: world.connection.ports.clock,
      async request(_, { headers, signal }) {
        cursors.push(headers["last-event-id"]);
        return (
          responses.shift() ?? (await new Promise<Response>((_, reject) => signal.addEventListener("abort", reject)))
        );
      },
    }),
  );
  const failure = done.catch(String);
  while (responses.length > 0) await world.clock.advance("10s");
  expect([await failure, events.length, cursors]).toEqual([
    expect.stringContaining("401"),
    1,
    [undefined, "g-1", "g-1", "g-1"],
  ]);
});
