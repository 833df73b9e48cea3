/** A `Buffer` that cannot fit is rejected before JSON expands it. */

import { expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { portableJob } from "../../../../src/features/flow/add/portable-job.ts";
import { bytes, json, PayloadCodec } from "../../../../src/features/payload/payload-codec.ts";
import { defineQueue } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

/** `expansions` counts how often JSON has asked for the file's bytes. It gets none, which keeps the tests quick. */
function largeFile(mebibytes: number) {
  const file = Buffer.alloc(mebibytes * 2 ** 20);
  const toJSON = vi.spyOn(file, "toJSON").mockReturnValue({ type: "Buffer", data: [] });
  return { file, expansions: () => toJSON.mock.contexts.filter((each) => each === file).length };
}

it.each([
  ["alone", json],
  ["beside another codec", [json, { ...bytes, name: "other" }]],
])("JSON %s adds up the buffers at any place", (_, codecs) => {
  const { file, expansions } = largeFile(5);
  expect(() => new PayloadCodec(codecs).encode({ file, more: [{ file }] }, 16 * 2 ** 20)).toThrow(
    expect.objectContaining({ code: "payload_too_large" }),
  );
  expect(expansions()).toBe(0);
});

it("stores a buffer that fits, and ignores one that toJSON hides", () => {
  const data = [Buffer.from([1]), { file: Buffer.alloc(1000), toJSON: () => 2 }];
  expect(new PayloadCodec().encode(data, 100)).toBe('[{"type":"Buffer","data":[1]},2]');
});

it("reports a cycle with many branches", () => {
  const items: unknown[] = [];
  items.push(items, items, items);
  expect(() => new PayloadCodec().encode(items, 100)).toThrow(/circular/);
});

it("stores a getter's first value", () => {
  const numbers = [1, 2, 3];
  const data = {
    get next() {
      return numbers.shift();
    },
  };
  expect([new PayloadCodec().encode(data, 100), numbers]).toEqual(['{"next":1}', [2, 3]]);
});

it("measures bytes with a toJSON of their own by its output", () => {
  const file = Object.assign(Buffer.alloc(60), {
    toJSON(this: Buffer) {
      return this.toString("base64");
    },
  });
  const upload = Object.assign(new Uint8Array(1000), { toJSON: () => "ref" });
  expect(new PayloadCodec().encode([file, upload], 100)).toBe(`["${"A".repeat(80)}","ref"]`);
});

it("a sandbox rejects a child's buffer before its schema runs, unless sizeLimit has room", async () => {
  const { file, expansions } = largeFile(9);
  const data = z.object({ file: z.unknown() });
  const roomy = { sizeLimit: 2 ** 26 };
  const files = defineQueue("files", { jobs: { scan: { data }, archive: { data, opts: roomy } } });
  await expect(portableJob(files.job("scan", { file })).then(Boolean)).rejects.toThrow(/raise sizeLimit/);
  expect(expansions()).toBe(0);
  await portableJob(files.job("scan", { file }, roomy));
  await portableJob(files.job("archive", { file }));
  expect(expansions()).toBe(2);
});

it("a worker does not expand the buffer that a schema has decoded", async () => {
  const { file, expansions } = largeFile(1);
  const files = defineQueue("files", {
    jobs: { scan: { data: z.object({ file: z.string().transform(() => file) }) } },
  });
  const world = createTestWorld({ inline: true });
  onTestFinished(() => world.close());
  world.worker(files, files.handlers({ scan: (job) => job.data.file.length }));
  expect([await world.queue(files).addAndWait("scan", { file: "AAAA" }), expansions()]).toEqual([file.length, 0]);
});
