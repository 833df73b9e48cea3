/** The worker's side of a streamed answer. */

import { withUnfinishedWork } from "../../features/retry/unfinished-work.ts";
import { answerFailure, isForWorker, modelFailure, outputFailure } from "./answer-errors.ts";
import { type AnswerChunk, storedChunks } from "./stored-chunk.ts";

type Output = (chunk: unknown) => Promise<void>;
type Stream = ReadableStream<{ readonly type: string }>;

/** A part of `streamText`'s stream. Unlike a chunk, it has the error itself. */
interface ModelPart {
  readonly type: string;
  readonly error?: unknown;
  readonly finishReason?: string;
}

/**
 * Writes a model's answer to a job's output. `toChunks` is the SDK's `toUIMessageStream`, or a function that calls it
 * with your options.
 *
 * It throws if the model fails, is aborted or ends early, so that the step fails instead of keeping half an answer.
 * The job gets the provider's error, and the browser only the SDK's masked text. An error whose `isRetryable` is false
 * is not retried. A tool's error goes to the model, as it does without EchoMQ.
 *
 * @example
 * await writeAnswer(output, result.stream, toUIMessageStream);
 */
export function writeAnswer<Part extends { readonly type: string }>(
  output: (chunk: unknown) => Promise<void>,
  stream: ReadableStream<Part>,
  toChunks: (source: { stream: ReadableStream<Part> }) => ReadableStream<{ readonly type: string }>,
): Promise<void>;
/**
 * Writes chunks that `toUIMessageStream` has already made. They lack the provider's error, so the job gets only the
 * masked text, and every failure is retried. Prefer the form with three arguments.
 */
export function writeAnswer(
  output: (chunk: unknown) => Promise<void>,
  stream: ReadableStream<{ readonly type: string }>,
): Promise<void>;
export async function writeAnswer(
  output: Output,
  stream: Stream,
  toChunks?: (source: { stream: Stream }) => Stream,
): Promise<void> {
  try {
    await store(output, toChunks === undefined ? stream : convert(stream, toChunks));
  } catch (error) {
    throw withUnfinishedWork(error);
  }
}

async function store(output: Output, chunks: AsyncIterable<AnswerChunk>): Promise<void> {
  const failures: unknown[] = [];
  let latest: Promise<unknown> | undefined;
  const write = (chunk: AnswerChunk): void => {
    // Waiting for each chunk would cost a round trip per token. They are stored in order.
    for (const stored of storedChunks(chunk)) latest = output(stored).catch((error: unknown) => failures.push(error));
  };
  // The SDK also sends `finish-step` for a call that ended early, which only the `finish` after it reveals. A page
  // replaces a call with its fallback only if it has no `finish-step`, so that chunk waits for the next one.
  let finishStep: AnswerChunk | undefined;
  for await (const chunk of chunks) {
    if (isCutShort(chunk)) throw answerFailure(`the model's finish reason is "${chunk.finishReason}"`);
    if (finishStep !== undefined) write(finishStep);
    if (chunk.type === "error" || chunk.type === "abort") throw failureOf(chunk);
    if (failures.length > 0) break;
    finishStep = chunk.type === "finish-step" ? chunk : undefined;
    if (finishStep === undefined) write(chunk);
  }
  if (finishStep !== undefined && failures.length === 0) write(finishStep);
  await latest;
  if (failures.length > 0) throw outputFailure(failures[0]);
}

/** Yields the chunks of a model's stream. An `error` chunk also gets the error that the SDK has masked. */
async function* convert(
  parts: ReadableStream<ModelPart>,
  toChunks: (source: { stream: Stream }) => Stream,
): AsyncGenerator<AnswerChunk & ModelPart, void, undefined> {
  let failed: ModelPart | undefined;
  let cutShort: ModelPart | undefined;
  const observer = new TransformStream<ModelPart, ModelPart>({
    transform(part, next) {
      if (part.type === "tool-error" && isForWorker(part.error)) throw part.error;
      if (part.type === "error") failed ??= part;
      if (isCutShort(part)) cutShort = part;
      next.enqueue(part);
    },
  });
  const chunks = toChunks({ stream: parts.pipeThrough(observer) }) as ReadableStream<AnswerChunk & ModelPart>;
  try {
    for await (const chunk of chunks) {
      if (chunk.type === "error") yield { ...chunk, error: failed?.error };
      else yield chunk.type === "start" ? { ...chunk, needsId: true } : chunk;
    }
  } catch (error) {
    throw modelFailure(error);
  }
  // `toChunks` may have left these out, as it does `finish` with `sendFinish: false`.
  if (failed !== undefined) throw modelFailure(failed.error);
  if (cutShort !== undefined) yield cutShort;
}

function isCutShort({ type, finishReason }: AnswerChunk): boolean {
  return type === "finish" && (finishReason === "interrupted" || finishReason === "error");
}

function failureOf({ error, errorText }: AnswerChunk & { readonly error?: unknown }): unknown {
  if (error !== undefined) return modelFailure(error, errorText);
  return answerFailure(errorText ?? "aborted");
}
