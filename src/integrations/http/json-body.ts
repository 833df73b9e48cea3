/** Reads a request's JSON, and rejects what would not be stored as it was sent. */

import { exceededJsonLimit } from "../../core/support/json-limits.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { Problem } from "./problem.ts";

const UTF8 = new TextDecoder("utf-8", { fatal: true });

/** A page on another site cannot send this type without the consent of CORS. */
const JSON_TYPE = /^application\/json\s*(?:;|$)/i;

/** A request without a body counts as `{}`. */
export async function readJsonBody(request: Request, bytesMax: number): Promise<unknown> {
  const { headers } = request;
  const isJson = JSON_TYPE.test(headers.get("content-type") ?? "");
  // Any page can make a browser post an empty form with the user's cookies.
  if (!isJson && headers.has("origin")) throw wrongType();
  const length = headers.get("content-length");
  assertSize(Number(length), bytesMax);
  try {
    // The server ends a body at its declared length, and reading it whole is much faster than a stream.
    const bytes = new Uint8Array(await (length === null ? readChunked(request, bytesMax) : request.arrayBuffer()));
    assertSize(bytes.length, bytesMax);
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

async function readChunked({ body }: Request, bytesMax: number): Promise<ArrayBuffer> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  // A cancelled stream closes its socket, and the client would not get the 413.
  const stream = (body as ReadableStream<Uint8Array> | null)?.values({ preventCancel: true });
  for await (const chunk of stream ?? []) {
    size += chunk.length;
    assertSize(size, bytesMax);
    chunks.push(chunk);
  }
  return await new Blob(chunks).arrayBuffer();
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
