/** The worker's side of a streamed answer. */

/** They frame a whole message, which can span several model calls. Only their metadata is kept. */
const FRAMES: ReadonlySet<string> = new Set(["start", "finish"]);

/**
 * Writes the chunks of `toUIMessageStream` to a job's output. The SDK reports a failed model, a failed `execute` and an
 * abort as chunks. This throws for them, so that the step fails instead of keeping half an answer.
 *
 * @example
 * await writeAnswer(output, toUIMessageStream({ stream: result.stream }));
 */
export async function writeAnswer(
  output: (chunk: unknown) => Promise<void>,
  stream: ReadableStream<{ readonly type: string }>,
): Promise<void> {
  const failures: unknown[] = [];
  let latest: Promise<unknown> | undefined;
  for await (const chunk of stream) {
    const {
      type,
      errorText = "aborted",
      providerExecuted,
      messageMetadata,
    } = chunk as { type: string; errorText?: string; providerExecuted?: boolean; messageMetadata?: unknown };
    if (type === "error" || type === "abort" || (type === "tool-output-error" && providerExecuted !== true)) {
      throw new Error(`The answer failed: ${errorText}`);
    }
    if (failures.length > 0) break;
    if (FRAMES.has(type) && messageMetadata === undefined) continue;
    const kept = FRAMES.has(type) ? { type: "message-metadata", messageMetadata } : chunk;
    // Waiting for each chunk would cost a round trip per token. They are stored in order.
    latest = output(kept).catch((error: unknown) => failures.push(error));
  }
  await latest;
  if (failures.length > 0) throw failures[0];
}
