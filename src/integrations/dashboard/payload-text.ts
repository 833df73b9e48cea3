/**
 * Converts between stored payloads and the text shown in the browser.
 *
 * JSON is formatted token by token instead of being parsed into values, so large integers keep their digits.
 */

import { PAYLOAD_BYTES_MAX } from "../../core/support/defaults.ts";
import { exceededJsonLimit } from "../../core/support/json-limits.ts";
import { unlessThrown } from "../../core/support/unless-thrown.ts";
import { lossOfJson } from "../../features/payload/loss-record.ts";
import { type Loss, lossOf } from "../../features/payload/lost-parts.ts";
import { json, type PayloadCodec } from "../../features/payload/payload-codec.ts";
import { HEADER_MARK, readHeader } from "../../features/payload/payload-header.ts";
import { shownJson } from "../../features/search/payload-match.ts";
import { arrayOf, type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import type { DashboardOptions } from "./options.ts";

/** The most characters of one value sent to the page. */
const PREVIEW_MAX = 65_536;

/** The most digits that `toPrecision` gives. */
const PRECISION_MAX = 100;

/** One token of valid JSON. The last string of a truncated text may lack its closing quote. */
const TOKEN = /"(?:[^"\\]|\\.)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** A payload, result or progress value, ready for display. */
export interface Preview {
  readonly text: string;
  readonly bytes: number;
  /** Only `json` is complete enough to be edited and written back. A `large` value has not been read. */
  readonly kind: "json" | "text" | "large" | "truncated" | "redacted" | "unreadable";
}

/** Decodes a stored value to text. Throws `value_lost` if nothing of it was stored. */
export async function decodeText(stored: Bytes, codec: PayloadCodec): Promise<string> {
  if (!stored.startsWith(HEADER_MARK)) {
    assertKept(lossOfJson(stored));
    return textOf(stored);
  }
  const data = await codec.decodeResult(stored, PAYLOAD_BYTES_MAX);
  assertKept(lossOf(data));
  return shownJson(data);
}

/** Formats, redacts and truncates a stored value. Text has no fields to select, so redaction hides all of it. */
export async function previewOf(
  stored: Bytes,
  codec: PayloadCodec,
  redact: DashboardOptions["redact"],
): Promise<Preview> {
  const bytes = stored.length;
  const hidden = { text: "[redacted]", bytes, kind: "redacted" } as const;
  if (redact === true) return hidden;
  let text: string;
  try {
    text = await decodeText(stored, codec);
  } catch (error) {
    return redact ? hidden : { text: causeText(error), bytes, kind: "unreadable" };
  }
  const isJson = unlessThrown((): unknown => JSON.parse(text)) !== undefined;
  if (redact && (!isJson || text.trimStart().startsWith('"'))) return hidden;
  const start = text.slice(0, PREVIEW_MAX);
  const shown = isJson ? indent(redacted(tokensOf(start), redact || [])) : start;
  if (Math.max(text.length, shown.length) > PREVIEW_MAX)
    return { text: shown.slice(0, PREVIEW_MAX), bytes, kind: "truncated" };
  if (redact) return { ...hidden, text: shown };
  const isCustom = stored.startsWith(HEADER_MARK) && readHeader(stored).codec !== json.name;
  return { text: shown, bytes, kind: isJson && !isCustom ? "json" : "text" };
}

/** Encodes JSON text from a form. Messages are encoded like results. @throws EchoMQError `invalid_payload`. */
export async function encodeText(
  text: string,
  codec: PayloadCodec,
  method: "encode" | "encodeResult" = "encode",
): Promise<Bytes> {
  const data = parseExactly(text);
  return codec.isPlain ? bytesOf(tokensOf(text).join("")) : await codec[method](data, PAYLOAD_BYTES_MAX);
}

/**
 * Parses JSON text from a form, within the limits of the CLI and the HTTP API. A person has typed it, so every digit
 * counts.
 *
 * @throws EchoMQError `invalid_payload`.
 */
export function parseExactly(text: string): unknown {
  const exceeded = exceededJsonLimit(arrayOf(bytesOf(text)));
  if (exceeded !== undefined) throw new EchoMQError("invalid_payload", `The JSON ${exceeded}`);
  let data: unknown;
  try {
    data = JSON.parse(text);
  } catch (cause) {
    throw new EchoMQError("invalid_payload", `The payload is not valid JSON: ${causeText(cause)}`);
  }
  const rounded = tokensOf(text).find((token) => /^-?\d/.test(token) && isRounded(token));
  if (rounded === undefined) return data;
  const advice = `write it as a string, ${quote(rounded)}`;
  throw new EchoMQError("invalid_payload", `The JSON has a number that would become ${Number(rounded)}: ${advice}`);
}

/** Other languages print more digits of a number than it needs, as in 0.10000000000000001, and lose nothing. */
function isRounded(number: string): boolean {
  const digitsOf = (text: string) => text.replace(/e.*|\D/gi, "").replace(/^0+|0+$/g, "");
  const digits = digitsOf(number);
  const forms = [String(Number(number)), Number(number).toPrecision(Math.min(digits.length, PRECISION_MAX) || 1)];
  return !forms.map(digitsOf).includes(digits);
}

function assertKept(loss: Loss | undefined): void {
  if (loss !== undefined) throw new EchoMQError("value_lost", loss.message);
}

function tokensOf(text: string): string[] {
  return text.match(TOKEN) ?? [];
}

function depthChange(token: string): number {
  return Number(token === "{" || token === "[") - Number(token === "}" || token === "]");
}

function* redacted(tokens: readonly string[], fields: readonly string[]): Generator<string> {
  const names = new Set(fields.map((field) => field.toLowerCase()));
  let hiddenDepth: number | undefined;
  for (const [at, token] of tokens.entries()) {
    if (hiddenDepth !== undefined) {
      hiddenDepth += depthChange(token);
      if (hiddenDepth === 0) hiddenDepth = undefined;
      continue;
    }
    yield token;
    if (token === ":" && names.has((JSON.parse(tokens[at - 1] ?? '""') as string).toLowerCase())) {
      yield '"[redacted]"';
      hiddenDepth = 0;
    }
  }
}

function indent(tokens: Iterable<string>): string {
  let text = "";
  let depth = 0;
  for (const token of tokens) {
    const change = depthChange(token);
    depth += change;
    const newline = `\n${"  ".repeat(depth)}`;
    if (change < 0) text += newline + token;
    else if (change > 0 || token === ",") text += token + newline;
    else text += token === ":" ? ": " : token;
    if (text.length > PREVIEW_MAX) break;
  }
  return text;
}
