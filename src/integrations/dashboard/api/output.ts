/** Reads the end of a job's output. It polls the list instead of watching, so it works with a read-only user. */

import { unlessThrown } from "../../../core/support/unless-thrown.ts";
import { bytesReply, listOf } from "../../../features/command/command-reply.ts";
import { QueueKeys } from "../../../features/command/queue-keys.ts";
import { type OutputEntry, parseOutputEntry, stepOfPart } from "../../../features/output/output-entry.ts";
import type { PayloadCodec } from "../../../features/payload/payload-codec.ts";
import { outputKey } from "../../../transition/store/keys.ts";
import { decodeText, previewOf } from "../payload-text.ts";
import { JOB, queueEndpoint, type Services } from "./endpoint.ts";
import { codecOf } from "./job-details.ts";

/** The most entries that are shown, and their stored size apart from the first. */
const ENTRIES_MAX = 2000;
const BYTES_MAX = 64 * 1024;

/** The output that no reset has discarded, as one text for each stretch of a step or of the handler's own code. */
export const output = queueEndpoint(JOB, async ({ name }, { id }, services) => {
  const { entries, isCut } = await readEnd(services, outputKey(new QueueKeys(name).row(id)));
  let stretches: { part: string; chunks: string[] }[] = [];
  for (const { kind, part, chunk } of entries) {
    if (kind === "r") stretches = stretches.filter((stretch) => stretch.part !== part);
    if (kind !== "b" && kind !== "o") continue;
    if (stretches.at(-1)?.part !== part) stretches.push({ part, chunks: [] });
    stretches.at(-1)?.chunks.push(chunk);
  }
  const codec = codecOf(services, name);
  const rows = stretches.map(async ({ part, chunks }) => ({
    step: stepOfPart(part),
    text: await textOfChunks(chunks, codec, services),
  }));
  return { rows: await Promise.all(rows), isCut };
});

/** Halves the range until it is small enough. Each entry has the size of the output up to it. */
async function readEnd({ engine }: Services, key: string): Promise<{ entries: OutputEntry[]; isCut: boolean }> {
  const range = async (from: number, to: number): Promise<OutputEntry[]> =>
    listOf(await engine.command(["LRANGE", key, String(from), String(to)])).map((stored) =>
      parseOutputEntry(bytesReply(stored)),
    );
  const last = Number(await engine.command(["LLEN", key])) - 1;
  if (last < 0) return { entries: [], isCut: false };
  const sizeAt = async (at: number): Promise<number> => (await range(at, at))[0]?.totalBytes ?? 0;
  const totalBytes = await sizeAt(last);
  let from = Math.max(0, last + 1 - ENTRIES_MAX);
  while (from < last && totalBytes - (await sizeAt(from)) > BYTES_MAX) from = Math.ceil((from + last) / 2);
  return { entries: await range(from, last), isCut: from > 0 };
}

/** Joins strings, which are redacted like log lines. Any other chunk gets a line, and is redacted like a payload. */
async function textOfChunks(chunks: readonly string[], codec: PayloadCodec, services: Services): Promise<string> {
  const { options, redactor } = services;
  if (options.redact === true) return "[redacted]";
  const lines: string[] = [];
  let text = "";
  for (const chunk of chunks) {
    const piece = stringOf(await decodeText(chunk, codec).catch(() => ""));
    if (piece !== undefined) text += piece;
    else {
      lines.push(redactor.text(text), (await previewOf(chunk, codec, options.redact)).text.replace(/\n */g, " "));
      text = "";
    }
  }
  return [...lines, redactor.text(text)].filter(Boolean).join("\n");
}

function stringOf(json: string): string | undefined {
  return json.startsWith('"') ? unlessThrown(() => JSON.parse(json) as string) : undefined;
}
