/** Reads a request's JSON, and rejects what would not be stored as it was sent. */

import type { Readable } from "node:stream";
import { exceededJsonLimit } from "../../core/support/json-limits.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { Problem } from "./problem.ts";

const UTF8 = new TextDecoder("utf-8", { fatal: true });

/** A page on another site cannot send this type without the consent of CORS. */
const JSON_TYPE = /^application\/json\s*(?:;|$)/i;

/** A request without a body counts as `{}`. `incoming` is the same body, which is far cheaper to read. */
export async function readJsonBody(request: Request, bytesMax: number, incoming?: Readable): Promise<unknown> {
  const { headers } = request;
  const isJson = JSON_TYPE.test(headers.get("content-type") ?? "");
  // Any page can make a browser post an empty form with the user's cookies.
  if (!isJson && headers.has("origin")) throw wrongType();
  const length = headers.get("content-length");
  assertSize(Number(length), bytesMax);
  try {
    const bytes = await readBytes(request, bytesMax, incoming);
    if (bytes.length === 0) {
      if (Number(length) === 0 && !headers.has("transfer-encoding")) return {};
      throw invalid("is empty, or a body parser has read it before the API");
    }
    if (!isJson) throw wrongType();
    const exceeded = exceededJsonLimit(bytes);
    if (exceeded !== undefined) throw new Problem(422, "invalid_payload", `The body ${exceeded}`);
    return JSON.parse(UTF8.decode(bytes));
  } catch (error) {
    throw error instanceof Problem ? error : invalid(`cannot be read as JSON in UTF-8: ${causeText(error)}`);
  }
}

/** Costs less than `request.arrayBuffer()`; see the `http` benchmark. */
async function readBytes(request: Request, bytesMax: number, incoming: Readable | undefined): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  const add = (chunk: Uint8Array): void => {
    size += chunk.length;
    assertSize(size, bytesMax);
    chunks.push(chunk);
  };
  // Neither stream is cancelled: that closes its socket, and the client would not get the 413.
  if (incoming?.readable === true) {
    for await (const chunk of incoming.iterator({ destroyOnReturn: false })) add(chunk as Uint8Array);
  } else {
    const reader = (request.body as ReadableStream<Uint8Array> | null)?.getReader();
    for (let read = await reader?.read(); read?.done === false; read = await reader?.read()) add(read.value);
  }
  const [first = new Uint8Array()] = chunks;
  return chunks.length <= 1 ? first : new Uint8Array(await new Blob(chunks).arrayBuffer());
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
