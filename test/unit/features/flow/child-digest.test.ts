/** A child's digest notices other data under every codec, and gives no encrypted data away. */

import { describe, expect, it } from "vitest";
import { ChildDigests } from "../../../../src/features/flow/add/child-digest.ts";
import { NO_STAMP } from "../../../../src/features/flow/read/child-stamp.ts";
import { childOf } from "../../../../src/features/flow/read/flow-children.ts";
import { PayloadCodec } from "../../../../src/features/payload/payload-codec.ts";
import type { Codec, FlowJob } from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const ID = "JOB04s4VZLyCKf";
const keys = (...ids: string[]) => ({ keys: ids.map((id) => ({ id, key: Buffer.alloc(32, id) })) });
const own: Codec = { name: "own", encode: (data) => JSON.stringify(data), decode: () => undefined };
let nonce = 0;
const salted: Codec = { ...own, encode: (data) => JSON.stringify([nonce++, data]) };
const mail = (data: unknown, more: Partial<FlowJob> = {}): FlowJob => ({ queueName: "q", name: "mail", data, ...more });

function digestsWith(codec: Codec) {
  const { connection: engine } = openWorld();
  const digests = new ChildDigests(engine, () => ({ codec: new PayloadCodec(codec) }) as never);
  const hasChanged = (digest: string, job: FlowJob) =>
    digests.hasChanged({ ...childOf(engine, "q", [ID, "fp\0"]), stamp: { ...NO_STAMP, digest } }, job);
  return { of: (job: FlowJob) => digests.of(job), hasChanged };
}

describe.each<[string, Codec]>([
  ["JSON", json],
  ["encrypted JSON", withEncryption(json, keys("a"))],
  ["an application's codec", own],
  ["such a codec, encrypted", withEncryption(own, keys("a"))],
])("with %s", (_, codec) => {
  it.each<[string, FlowJob, boolean]>([
    ["the same job", mail({ price: 10 }), false],
    ["other options", mail({ price: 10 }, { opts: { priority: 1 } }), false],
    ["other data", mail({ price: 9 }), true],
    ["another name", mail({ price: 10 }, { name: "fax" }), true],
    ["another queue", mail({ price: 10 }, { queueName: "r" }), true],
    ["a new child of its own", mail({ price: 10 }, { children: [mail(1)] }), true],
  ])("%s", async (_what, job, isChanged) => {
    const { of, hasChanged } = digestsWith(codec);
    expect(await hasChanged(await of(mail({ price: 10 })), job)).toBe(isChanged);
  });
});

it("the order of an object's members does not count", async () => {
  const { of, hasChanged } = digestsWith(json);
  expect(await hasChanged(await of(mail({ a: 1, b: 2 })), mail({ b: 2, a: 1 }))).toBe(false);
});

it("equal encrypted data has different digests, which only its key opens", async () => {
  const { of } = digestsWith(withEncryption(json, keys("a")));
  const digest = await of(mail("pin 1234"));
  expect([digest, await digestsWith(json).of(mail("pin 1234"))]).not.toContain(await of(mail("pin 1234")));
  expect(digest).toMatch(/^\[echomq-encrypted:[\w-]+:a\]$/);
  expect(await digestsWith(withEncryption(json, keys("b", "a"))).hasChanged(digest, mail("pin 1234"))).toBe(false);
  expect(await digestsWith(withEncryption(json, keys("b"))).hasChanged(digest, mail("pin 1234"))).toBeUndefined();
});

it("nothing is known if a codec encodes equal data differently, or the digest is of another kind", async () => {
  const { of, hasChanged } = digestsWith(salted);
  expect(await hasChanged(await of(mail(1)), mail(1))).toBeUndefined();
  expect(await digestsWith(own).hasChanged(await digestsWith(json).of(mail(1)), mail(1))).toBeUndefined();
});
