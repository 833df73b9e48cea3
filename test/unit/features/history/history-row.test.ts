/** A row holds a job's stored bytes exactly, and shows them as text wherever they are that. */

import { expect, it } from "vitest";
import { pastJobOf, rowOf } from "../../../../src/features/history/history-row.ts";
import { bytesOf } from "../../../../src/protocol/bytes.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";

const TEXT = '\uFEFF"é"\\ \u0085\u2028 😀 \uFFFD\n';

it.each([
  ["text", bytesOf(TEXT), TEXT],
  ["long text", bytesOf(TEXT.repeat(20_000)), TEXT.repeat(20_000)],
  ["invalid UTF-8", "\xC3(", { text: "", base64: btoa("\xC3(") }],
  ["a line of text before other bytes", `${bytesOf(TEXT)}\xFF`, { text: TEXT, base64: btoa("\xFF") }],
  ["a line with NUL", "\0\nrest", { text: "", base64: btoa("\0\nrest") }],
])("a record keeps %s", async (_, bytes, shown) => {
  const fields = new Map([["progress", bytes]]);
  const job = { id: "JOB0Nb1VTbfnu4", sequence: 1, ending: "completed", fields, sideKeys: [] } as const;
  const row = await rowOf(job, nodePorts());
  const record = Buffer.from(row.record as Uint8Array).toString();
  expect(JSON.parse(record)).toEqual({ job: { type: "hash", items: [["progress", shown]] } });
  expect(pastJobOf({ ...row, record })).toEqual(job);
});
