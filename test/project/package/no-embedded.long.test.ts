/** The export condition `echomq-no-embedded`, in a bundle and in Node.js itself. */

import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { bundleProducer } from "../../../tools/package/producer-bundle.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));

const BUNDLE_BYTES_MAX = 1_050_000;

it("keeps a producer's bundle small, and the bundle explains why it has no memory store", async () => {
  const input = await bundleProducer(["echomq-no-embedded"]);
  expect(Buffer.byteLength(input)).toBeLessThanOrEqual(BUNDLE_BYTES_MAX);
  const { status, stderr } = spawnSync(process.execPath, ["--input-type=commonjs"], {
    input: `try { ${input} } catch (error) { console.error(error.code, error.message); process.exit(3); }`,
    env: { URL: "memory:" },
    encoding: "utf8",
  });
  expect([status, stderr]).toEqual([3, expect.stringMatching(/^unsupported memory: .* echomq-no-embedded\./)]);
});

it.each([
  ["memory:", [], "added"],
  ["memory:", ["--conditions=echomq-no-embedded"], "unsupported"],
  [undefined, ["--conditions=echomq-no-embedded"], "invalid_connection"],
  ["file:node_modules/.cache/never-opened", ["--conditions=echomq-no-embedded"], "unsupported"],
])("an add to %s with the flags %j is %s", (connection, flags, outcome) => {
  const program = `
    import { Queue } from "echomq";
    const add = async () => new Queue("mail", ${JSON.stringify({ connection })}).add("welcome", {});
    process.stdout.write(await add().then(() => "added", (error) => error.code));
    process.exit();
  `;
  const args = [...flags, "--input-type=module", "--eval", program];
  expect(spawnSync(process.execPath, args, { cwd: root, env: {}, encoding: "utf8" }).stdout).toBe(outcome);
});
