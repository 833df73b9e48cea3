/** The browser's side of a streamed answer. */

import { type AnswerChunk, AnswerChunks } from "./answer-chunks.ts";
import { browserPorts } from "./browser-ports.ts";
import { remoteWatch } from "./remote-watch.ts";

/** Options of {@link readAnswer}. */
export interface ReadAnswerOptions {
  /** Sent with every request, for example to sign in. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/**
 * Returns a job's answer from its beginning, as the stream that a `ChatTransport` returns. `url` is a route with
 * `sendWatch` or `watchResponse`. It reconnects after network errors and 5xx responses, and takes back the text of a
 * step that runs again. Cancelling the stream, as `stop` of `useChat` does, does not cancel the job.
 */
export function readAnswer<Chunk = unknown>(
  url: string,
  { headers = {} }: ReadAnswerOptions = {},
): ReadableStream<Chunk> {
  const leaving = new AbortController();
  const events = remoteWatch<AnswerChunk>({ ...browserPorts(), url, headers, signal: leaving.signal });
  const answer = new AnswerChunks();
  return new ReadableStream<Chunk>({
    async pull(stream) {
      let chunks: AnswerChunk[] = [];
      while (chunks.length === 0) {
        const { value } = await events.next();
        if (leaving.signal.aborted) return;
        if (value === undefined) return stream.close();
        chunks = answer.of(value);
      }
      for (const chunk of chunks) stream.enqueue(chunk as Chunk);
    },
    cancel: () => leaving.abort(),
  });
}
