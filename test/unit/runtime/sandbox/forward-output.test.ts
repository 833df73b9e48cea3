/** Forwarding a sandbox's output to a slow or closed stream. */

import { once } from "node:events";
import { PassThrough, Readable, Writable } from "node:stream";
import { expect, it } from "vitest";
import { forwardOutput } from "../../../../src/runtime/sandbox/forward-output.ts";

it("pauses when the target is 16 MiB behind, and then delivers everything, including a cut line", async () => {
  const read = Buffer.from(`${"x".repeat(2 ** 20 - 4)}\ncut`);
  const source = Readable.from(Array.from({ length: 20 }, () => read));
  const target = new PassThrough();
  forwardOutput(source, target);
  await once(source, "pause");
  expect(target.writableLength).toBe(17 * 2 ** 20 - "cut".length);
  const chunks: Buffer[] = [];
  target.on("data", (chunk: Buffer) => chunks.push(chunk));
  await once(source, "end");
  await once(target.end(), "end");
  expect(Buffer.concat(chunks).length).toBe(20 * 2 ** 20);
});

it("discards output without an uncaught error when the target is broken", async () => {
  const source = Readable.from([Buffer.from("a"), Buffer.from("b")]);
  const target = new Writable({ write: (_chunk, _encoding, done) => done(new Error("EPIPE")) });
  forwardOutput(source, target);
  await once(source, "end");
  expect(target.errored?.message).toBe("EPIPE");
});
