/** The chunks that a page gets for each event of a job, through retries, fallbacks and tool calls. */

import { describe, expect, it } from "vitest";
import type { WatchEvent } from "../../../../src/features/output/watch-event.ts";
import { AnswerChunks } from "../../../../src/integrations/ai/answer-chunks.ts";
import type { AnswerChunk } from "../../../../src/integrations/ai/stored-chunk.ts";

/** Text stands for chunks that have only a type, separated by spaces. */
type Written = string | AnswerChunk;

function chunks(...written: Written[]): AnswerChunk[] {
  return written.flatMap((each) => (typeof each === "string" ? each.split(" ").map((type) => ({ type })) : each));
}

function setup() {
  const answer = new AnswerChunks();
  const on = (event: object) => answer.of({ cursor: "g7-1", ...event } as WatchEvent<AnswerChunk>);
  return {
    answer,
    on,
    write: (part: string, ...written: Written[]) =>
      chunks(...written).flatMap((data) => on({ type: "output", data, part, step: `step ${part}` })),
    reset: (part?: string) => on({ type: "reset", part }),
    omit: (part: string) => on({ type: "omitted", what: "output", part }),
    complete: () => on({ type: "completed" }),
  };
}

const error = (text: string) => ({ type: "error", errorText: expect.stringContaining(text) as string });
const metadata = (fields: Partial<AnswerChunk>) => ({ type: "message-metadata", ...fields });

/** Two model calls in one step, and how the page gets them once that step cannot run again. */
const TWO_CALLS = "start-step one finish-step start-step two finish-step";
const COMMITTED = "reset-step one finish-step start-step two finish-step";

describe("the end of an answer", () => {
  it.each<[object, AnswerChunk]>([
    [{ type: "completed" }, { type: "finish" }],
    [{ type: "dead", error: "Error: no" }, error("Error: no")],
    [{ type: "dead", error: "stopped", cancelled: true }, { type: "abort" }],
    [{ type: "gone" }, error("cancelled or has expired")],
  ])("follows the steps that were held back, for %j", (event, last) => {
    const { write, on } = setup();
    expect(write("a", TWO_CALLS)).toEqual(chunks("start start-step one finish-step two finish-step"));
    expect(on(event)).toStrictEqual(chunks(COMMITTED, last));
  });

  it("is not affected by states, progress or an omitted result", () => {
    const { write, on, complete } = setup();
    write("a", "one");
    const events = [{ type: "state" }, { type: "progress" }, { type: "omitted", what: "result", part: "a" }];
    expect([...events.flatMap(on), ...write("a", "two"), ...complete()]).toEqual(chunks("two finish"));
  });

  it.each([
    ["a", "finish"],
    [undefined, error("wrote no output")],
  ])("after a reset of the part %s is %j", (part, last) => {
    const { write, reset, complete } = setup();
    write("a", "start-step one");
    expect([...reset(part), ...complete()]).toEqual(chunks("reset-step", last));
  });
});

describe("a part that lacks a chunk", () => {
  it("shows nothing more, spares other parts and fails the answer", () => {
    const { write, omit, complete } = setup();
    write("a", "one");
    const sent = [...omit("a"), ...write("a", "three"), ...write("b", "note"), ...complete()];
    expect(sent).toEqual(chunks("note", error("could not be stored")));
  });

  it.each(["a", undefined])("is whole again after a reset of the part %s", (part) => {
    const { write, omit, reset, complete } = setup();
    write("a", "start-step half");
    omit("a");
    expect([...reset(part), ...write("a", "start-step whole"), ...complete()]).toEqual(
      chunks("reset-step whole finish"),
    );
  });

  it("still fails the answer after a reset of another part", () => {
    const { write, omit, reset, complete } = setup();
    write("a", "one");
    omit("a");
    expect([...reset("b"), ...complete()]).toEqual([error("could not be stored")]);
  });

  it("is replaced by a fallback", () => {
    const { write, omit, complete } = setup();
    write("a", "start-step half");
    omit("a");
    expect([...write("b", "start-step whole"), ...complete()]).toEqual(chunks("reset-step whole finish"));
  });
});

describe("metadata", () => {
  it("waits for the first content, and is sent at once after it", () => {
    const { write } = setup();
    const [early, late] = [metadata({ messageMetadata: { model: "m" } }), metadata({ messageMetadata: 0 })];
    expect([write("a", early), write("a", "text"), write("a", late)]).toEqual([
      [],
      chunks("start", early, "text"),
      [late],
    ]);
  });

  it.each<[Partial<AnswerChunk>[], object, object]>([
    [[{ messageId: "first" }, { messageId: "second" }], { messageId: "first" }, {}],
    [[{ messageId: "own", needsId: true }], { messageId: "own" }, {}],
    [[{ messageMetadata: null }, { needsId: true }], { messageId: "answer-g7" }, {}],
    [[{ finishReason: "tool-calls" }, { finishReason: "stop" }, {}], {}, { finishReason: "stop" }],
  ])("of %j starts the message with %j and finishes it with %j", (stored, start, finish) => {
    const { write, complete } = setup();
    expect([...write("a", ...stored.map(metadata)), ...complete()]).toStrictEqual([
      { type: "start", ...start },
      { type: "finish", ...finish },
    ]);
  });

  it("adds no second start to one that the handler wrote itself, and a reset does not repeat it", () => {
    const { write, reset } = setup();
    const start = { type: "start", messageId: "own" };
    expect([...write("a", start, "text"), ...write("b", "note"), ...reset("b")]).toEqual(
      chunks(start, "text note reset-step text"),
    );
  });
});

describe("a reset", () => {
  const text = { type: "text-delta", id: "1", delta: "a" };
  const reasoning = { ...text, type: "reasoning-delta" };
  const note = { ...text, type: "data-note" };

  it.each<[AnswerChunk, Partial<AnswerChunk>, boolean]>([
    [text, {}, true],
    [reasoning, {}, true],
    [note, {}, false],
    [text, { id: "2" }, false],
    [text, { type: "reasoning-delta" }, false],
    [text, { providerMetadata: { signature: "s" } }, false],
  ])("sends %j and its successor with %j in one piece: %s", (first, change, isJoined) => {
    const { write, reset } = setup();
    const second = { ...first, delta: "b", ...change };
    expect(write("a", first, second)).toEqual(chunks("start", first, second));
    write("b", "note");
    expect(reset("b")).toEqual(chunks("reset-step", ...(isJoined ? [{ ...first, delta: "ab" }] : [first, second])));
  });

  it("takes back text with the same ID only from its own part", () => {
    const { write, reset } = setup();
    write("a", text);
    write("b", { ...text, delta: "b" });
    expect(reset("b")).toEqual(chunks("reset-step", text));
  });

  it("does not repeat a transient chunk, which starts no message", () => {
    const { write, reset } = setup();
    const status = { type: "data-status", transient: true };
    expect([...write("a", status, "text"), ...write("b", "note"), ...reset("b")]).toEqual(
      chunks(status, "start text note reset-step text"),
    );
  });

  it("leaves what came before the first model call, and the retry does not repeat it", () => {
    const { write, reset } = setup();
    write("a", "source-1 source-2 start-step half");
    expect(reset("a")).toEqual(chunks("reset-step"));
    expect(write("a", "source-1 source-3 source-1 start-step source-2")).toEqual(chunks("source-3 source-1 source-2"));
  });

  it.each(["text-start", "reasoning-start"])("takes back a %s from before the first model call", (type) => {
    const { write, reset } = setup();
    expect(write("a", "source", type, "start-step half")).toEqual(chunks("start source", type, "half"));
    expect([...reset("a"), ...write("a", "source", type)]).toEqual(chunks("reset-step source", type));
  });

  it.each(["a", undefined])("of the part %s fails once a later step has begun", (part) => {
    const { write, reset } = setup();
    write("a", TWO_CALLS);
    expect(write("b", "start-step")).toEqual(chunks(COMMITTED, "start-step"));
    expect([...reset(part), ...reset("b")]).toEqual(chunks(error("cannot be taken back"), "reset-step"));
  });

  it("lets a call write again after another had replaced it", () => {
    const { write, reset } = setup();
    write("a", "start-step");
    write("b", "start-step finish-step");
    expect([...write("a", "late"), ...reset("a"), ...write("a", "again")]).toEqual(chunks(error("at once"), "again"));
  });

  it("is not needed for what another part wrote during a failed call", () => {
    const { write } = setup();
    write("a", "start-step half");
    write("log", "note finish-step");
    expect(write("b", "start-step")).toEqual(chunks("reset-step note finish-step"));
  });
});

describe("a tool call", () => {
  const call = { type: "tool-input-available", toolCallId: "t1", input: { city: "Oslo" } };
  const as = (type: string) => ({ ...call, type });

  it.each([
    [{ city: "Oslo" }, '{"city":"Oslo"}'],
    [undefined, ""],
  ])("with the input %j runs in the page only once its step is final", (input, inputTextDelta) => {
    const { answer, write } = setup();
    const own = { ...call, input };
    write("a", "start-step finish-step start-step");
    expect(write("a", own)).toEqual([
      { ...own, type: "tool-input-start" },
      { type: "tool-input-delta", toolCallId: "t1", inputTextDelta },
    ]);
    expect(answer.commit()).toEqual(chunks("reset-step finish-step start-step", own));
  });

  it("is held back if its model call directly follows the handler's own start of a step", () => {
    const { write } = setup();
    write("a", "text-start start-step");
    expect(write("a", call).map(({ type }) => type)).toEqual(["tool-input-start", "tool-input-delta"]);
  });

  it("is sent as it is if the provider runs it", () => {
    const { write } = setup();
    const own = { ...call, providerExecuted: true };
    write("a", "start-step finish-step start-step");
    expect(write("a", own)).toEqual([own]);
  });

  it.each([
    [{ type: "tool-output-available", toolCallId: "t1" }, [as("tool-input-start"), as("tool-input-error")]],
    [{ type: "tool-approval-response", toolCallId: "t1" }, [as("tool-input-start"), as("tool-input-error")]],
    [{ type: "tool-output-available", toolCallId: "t2" }, [call]],
    [{ type: "tool-approval-request", toolCallId: "t1" }, [call]],
  ])("that is followed by %j is announced again only if it has no outcome", (next, again) => {
    const { answer, write } = setup();
    expect(write("a", "start-step", call, next)).toEqual(chunks("start start-step", call, next));
    write("a", "finish-step start-step");
    expect(answer.commit()).toEqual(chunks("reset-step", ...again, next, "finish-step start-step"));
  });

  it.each(["tool-output-denied", "tool-approval-response"])("is not removed from its message by a %s", (type) => {
    const { write, reset } = setup();
    const early = metadata({ messageMetadata: 1 });
    expect(write("a", { ...early, messageId: "new" }, type)).toEqual(chunks(early, type));
    expect(reset("a")).toEqual([]);
    write("a", type, "text");
    expect(reset("a")).toEqual(chunks("reset-step"));
  });
});

describe("chunks that were held back", () => {
  it.each<[string, string[], boolean]>([
    [TWO_CALLS, ["a completed"], true],
    [TWO_CALLS, [], false],
    [TWO_CALLS, ["b completed"], false],
    [TWO_CALLS, ["a completed", "a waiting"], false],
    ["start-step finish-step start-step half", ["a completed"], false],
    ["start-step one finish-step", ["a completed"], false],
    ["text-start start-step finish-step", ["a completed"], true],
  ])("of %s can be committed after the steps %j: %s", (written, steps, canCommit) => {
    const { answer, write, on } = setup();
    write("a", written);
    write("later", "note");
    for (const [part, state] of steps.map((step) => step.split(" ")))
      expect(on({ type: "step", name: `step ${part}`, state })).toEqual([]);
    expect(answer.canCommit).toBe(canCommit);
  });

  it("wait for every step that wrote before them", () => {
    const { answer, write, on } = setup();
    write("a", "start-step finish-step");
    write("b", "note");
    write("a", "start-step finish-step");
    const readAfter = (name: string) => on({ type: "step", name, state: "completed" }).length === 0 && answer.canCommit;
    expect([readAfter("step a"), readAfter("step b")]).toEqual([false, true]);
  });

  it("are sent once, and only what follows them can still be taken back", () => {
    const { answer, write, reset } = setup();
    write("a", TWO_CALLS);
    write("b", "note");
    expect([answer.commit(), answer.commit()]).toEqual([chunks(COMMITTED, "note"), []]);
    expect([reset("b"), reset("a")]).toEqual([chunks("reset-step two finish-step"), [error("cannot be taken back")]]);
  });
});
