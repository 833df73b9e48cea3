/** Reads a request's JSON, and rejects what would not be stored as it was sent. */

import type { Readable } from "node:stream";
import { exceededJsonLimit } from "../../core/support/json-limits.ts";
import { causeText } from "../../protocol/cause-text.ts";
import type { BodyShare } from "./body-budget.ts";
import { Problem } from "./problem.ts";

const UTF8 = new TextDecoder("utf-8", { fatal: true });

/** A page on another site cannot send this type without the consent of CORS. */
const JSON_TYPE = /^application\/json\s*(?:;|$)/i;

interface Reading {
  readonly bytesMax: number;
  /** The same body as the request's, and far cheaper to read. */
  readonly incoming: Readable | undefined;
  readonly share: BodyShare;
}

/** A request without a body counts as `{}`. So does `null`, which generated Go clients send for an unset body. */
export async function readJsonBody(request: Request, reading: Reading): Promise<unknown> {
  const { headers } = request;
  const isJson = JSON_TYPE.test(headers.get("content-type") ?? "");
  // Any page can make a browser post an empty form with the user's cookies.
  if (!isJson && headers.has("origin")) throw wrongType();
  const length = headers.get("content-length");
  assertSize(Number(length), reading.bytesMax);
  try {
    const bytes = await readBytes(request, reading);
    if (bytes.length === 0) {
      if (Number(length) === 0 && !headers.has("transfer-encoding")) return {};
      throw invalid("is empty, or a body parser has read it before the API");
    }
    if (!isJson) throw wrongType();
    const exceeded = exceededJsonLimit(bytes);
    if (exceeded !== undefined) throw new Problem(422, "invalid_payload", `The body ${exceeded}`);
    await reading.share.waitToParse(bytes.length);
    return JSON.parse(UTF8.decode(bytes)) ?? {};
  } catch (error) {
    throw error instanceof Problem ? error : invalid(`cannot be read as JSON in UTF-8: ${causeText(error)}`);
  }
}

/** Costs less than `request.arrayBuffer()`. */
async function readBytes(request: Request, { bytesMax, incoming, share }: Reading): Promise<Uint8Array> {
  // One buffer that doubles. A list of chunks would take a hundred times the size of a body that is sent byte by byte.
  let buffer: Uint8Array = new Uint8Array();
  let size = 0;
  const add = (chunk: Uint8Array): void => {
    const at = size;
    size += chunk.length;
    assertSize(size, bytesMax);
    if (size > buffer.length) {
      const capacity = Math.min(Math.max(size, 2 * buffer.length), bytesMax);
      share.receive(capacity - buffer.length);
      buffer = at === 0 ? chunk : grown(buffer, capacity);
    }
    if (at > 0) buffer.set(chunk, at);
  };
  // Neither stream is cancelled: that closes its socket, and the client would not get the 413.
  if (incoming?.readable === true) {
    for await (const chunk of incoming.iterator({ destroyOnReturn: false })) add(chunk as Uint8Array);
  } else {
    const reader = (request.body as ReadableStream<Uint8Array> | null)?.getReader();
    for (let read = await reader?.read(); read?.done === false; read = await reader?.read()) add(read.value);
  }
  return buffer.subarray(0, size);
}

function grown(buffer: Uint8Array, capacity: number): Uint8Array {
  const larger = new Uint8Array(capacity);
  larger.set(buffer);
  return larger;
}

function assertSize(size: number, bytesMax: number): void {
  if (size > bytesMax) throw new Problem(413, "payload_too_large", `The body is limited to ${bytesMax} bytes`);
}

function wrongType(): Problem {
  return new Problem(415, "invalid_request", "Send the header Content-Type: application/json");
}

function invalid(why: string): Problem {
  return new Problem(400, "invalid_request", `The body ${why}`);
}
