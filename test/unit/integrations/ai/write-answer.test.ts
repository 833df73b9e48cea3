/** What `writeAnswer` stores of a model's stream, and which of its errors lead to a retry. */

import { describe, expect, it } from "vitest";
import { controlOf } from "../../../../src/features/retry/control-error.ts";
import { EchoMQError, UnrecoverableError } from "../../../../src/index.ts";
import { writeAnswer } from "../../../../src/integrations/ai/index.ts";
import { type AnswerChunk, PieceJoiner, storedChunks } from "../../../../src/integrations/ai/stored-chunk.ts";

type Part = AnswerChunk & { readonly error?: unknown };
type ToChunks = (source: { stream: ReadableStream<Part> }) => ReadableStream<Part>;

const partsOf = (types: string): Part[] => types.split(" ").map((type) => ({ type }));

/** Like the SDK's `toUIMessageStream`, with your own rule for each part. */
function converting(chunkOf: (part: Part) => Part | undefined): ToChunks {
  const transform = (part: Part, next: TransformStreamDefaultController<Part>) => {
    const chunk = chunkOf(part);
    if (chunk !== undefined) next.enqueue(chunk);
  };
  return ({ stream }) => stream.pipeThrough(new TransformStream({ transform }));
}

const masking = converting((part) => (part.type === "error" ? { type: "error", errorText: "Masked" } : part));

async function write(parts: Part[], toChunks?: ToChunks, refusals: Record<string, Error> = {}) {
  const stored: AnswerChunk[] = [];
  const output = async (chunk: unknown) => {
    const refusal = refusals[(chunk as AnswerChunk).type];
    if (refusal !== undefined) throw refusal;
    stored.push(chunk as AnswerChunk);
  };
  const stream = new ReadableStream<Part>({
    pull: (next) => (parts.length > 0 ? next.enqueue(parts.shift()) : next.close()),
  });
  const writing = toChunks === undefined ? writeAnswer(output, stream) : writeAnswer(output, stream, toChunks);
  const error = await writing.catch((thrown: Error) => thrown);
  return { stored, error: error as Error | undefined };
}

describe("a model's error", () => {
  const [final, outage] = [
    { kind: "unrecoverable", isImplied: true },
    { kind: "unrecoverable", isOutage: true },
  ];

  it.each([
    [{}, undefined],
    [{ statusCode: 401 }, undefined],
    [{ isRetryable: true, lastError: { isRetryable: false } }, undefined],
    [{ isRetryable: false }, final],
    [{ isRetryable: false, statusCode: 400, lastError: { statusCode: 401 } }, final],
    [{ isRetryable: false, statusCode: 401 }, outage],
    [{ isRetryable: false, statusCode: 402 }, outage],
    [{ lastError: { isRetryable: false, statusCode: 403 } }, outage],
  ])("with %j has the effect %j", async (fields, control) => {
    const cause = { message: "Real", ...fields };
    const { error } = await write([{ type: "error", error: cause }], masking);
    expect([error?.message, error?.cause, controlOf(error)]).toEqual([
      "The answer failed: Masked\nReal",
      cause,
      control,
    ]);
  });

  it.each<[string, Part[], ToChunks | undefined, string]>([
    ["text", [{ type: "error", error: "overloaded" }], masking, "Masked\noverloaded"],
    ["null", [{ type: "error", error: null }], masking, "Masked\nnull"],
    ["already masked", [{ type: "error", errorText: "Masked" }], undefined, "Masked"],
    ["an abort", [{ type: "abort" }], undefined, "aborted"],
    ["added by the conversion", partsOf("a"), converting(() => ({ type: "error", errorText: "Bad" })), "Bad"],
    [
      "left out by the conversion",
      [
        { type: "error", error: "first" },
        { type: "error", error: "second" },
      ],
      converting(() => undefined),
      "An error occurred.\nfirst",
    ],
    [
      "thrown by the conversion",
      partsOf("a"),
      converting(() => {
        throw new Error("Broken");
      }),
      "An error occurred.\nBroken",
    ],
    [
      "an early end that the conversion leaves out",
      [{ type: "finish", finishReason: "interrupted" }],
      converting(() => undefined),
      `the model's finish reason is "interrupted"`,
    ],
  ])("that is %s fails the call", async (_, parts, toChunks, text) => {
    const { error, stored } = await write(parts, toChunks);
    expect([error?.message, stored]).toEqual([`The answer failed: ${text}`, []]);
  });

  it.each([new EchoMQError("invalid_step", "nested"), new UnrecoverableError()])(
    "is passed on as it is if a tool throws %s",
    async (error) => {
      expect((await write([{ type: "tool-error", error }], masking)).error).toBe(error);
    },
  );

  it("is not a tool's own error, another part's field or a finish reason such as length", async () => {
    const parts = [
      { type: "tool-error", error: new Error("no such city") },
      { type: "data-note", error: new UnrecoverableError(), finishReason: "error" },
      { type: "finish", finishReason: "length" },
    ];
    const typeOnly = converting(({ type }) => ({ type }));
    expect(await write(parts, typeOnly)).toEqual({ stored: partsOf("tool-error data-note"), error: undefined });
  });
});

describe("a chunk that is not stored", () => {
  it.each([
    ["full", { kind: "unrecoverable", isImplied: true }],
    ["payload_too_large", { kind: "unrecoverable", isImplied: true }],
    ["disconnected", undefined],
  ] as const)("because of %s has the effect %j", async (code, control) => {
    const refusal = new EchoMQError(code, "refused");
    const { error } = await write(partsOf("a b"), undefined, { b: refusal });
    expect(error).toBe(refusal);
    expect(controlOf(error)).toEqual(control);
  });

  it("stops the call before its end", async () => {
    const parts = partsOf(`a ${"b ".repeat(20)}finish-step`);
    const { error, stored } = await write(parts, undefined, { a: new Error("first") });
    expect([error?.message, stored.length < 5, parts.length > 10]).toEqual(["first", true, true]);
  });
});

describe("the stored form", () => {
  it("has a finish-step that ends the stream, or precedes an error", async () => {
    const expected = partsOf("start-step finish-step");
    expect(await write(partsOf("start-step finish-step"))).toEqual({ stored: expected, error: undefined });
    expect((await write(partsOf("start-step finish-step error"))).stored).toEqual(expected);
  });

  it.each<[Part, object | undefined]>([
    [{ type: "start" }, undefined],
    [{ type: "finish", messageMetadata: null }, undefined],
    [{ type: "start", messageId: "m" }, { messageId: "m" }],
    [{ type: "finish", finishReason: "stop" }, { finishReason: "stop" }],
  ])("of %j is the metadata %j", async (chunk, fields) => {
    const expected = fields === undefined ? [] : [{ type: "message-metadata", messageMetadata: null, ...fields }];
    expect((await write([chunk])).stored).toEqual(expected);
  });

  /** A chunk whose JSON has this many characters. */
  const sized = (length: number, letter = "x") => ({
    type: "file",
    id: letter.repeat(length - '{"type":"file","id":""}'.length),
  });

  it.each([
    [255 * 1024, "x", [undefined]],
    [255 * 1024 + 1, "x", [65_536, 65_536, 65_536, 64_513]],
    [256 * 1024, "x", [65_536, 65_536, 65_536, 65_536]],
    [90_000, "\uffff", [65_536, 24_464]],
  ])("of a chunk of %i characters %j has the pieces %j", (length, letter, lengths) => {
    const chunk = sized(length, letter);
    const stored = storedChunks(chunk);
    const joiner = new PieceJoiner();
    expect(stored.map(({ piece }) => piece?.text.length)).toEqual(lengths);
    expect(stored.flatMap((each) => joiner.add(each) ?? [])).toEqual([chunk]);
  });

  it("drops the pieces of a chunk that a failed attempt left unfinished, and keeps other chunks as they are", () => {
    const joiner = new PieceJoiner();
    const piece = (text: string, isFirst: boolean, isLast: boolean) => ({ piece: { text, isFirst, isLast } });
    const others = [{ type: "error" }, { type: "data-puzzle", ...piece("corner", true, false) }];
    const pieces = [piece('{"ty', true, false), piece('{"type":', true, false), piece('"file"}', false, true)];
    const stored = [...others, ...pieces.map((each) => ({ type: "error", ...each }))];
    expect(stored.map((each) => joiner.add(each))).toEqual([...others, undefined, undefined, { type: "file" }]);
  });
});
