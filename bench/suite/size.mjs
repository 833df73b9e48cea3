/**
 * Compares the installed size of the package, and the bundle of a producer, with those of BullMQ and bee-queue.
 *
 * It packs the built package as a release does, and installs each library in an empty project. Nothing is timed.
 */

import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { buildSync } from "esbuild";
import { packNode } from "../../tools/release/packages.mjs";
import { run } from "../../tools/release/run.mjs";
import { readPackage } from "../runner/peers.mjs";
import { table, whole } from "../steps/table.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));
const pinned = (name) => `${name}@${readPackage(".").dependencies[name]}`;

const PRODUCERS = {
  echomq: 'import { Queue } from "echomq"; new Queue("mail", { connection: process.env.URL }).add("welcome", {});',
  bullmq:
    'import { Queue } from "bullmq"; new Queue("mail", { connection: { url: process.env.URL } }).add("welcome", {});',
  bee: 'import Queue from "bee-queue"; new Queue("mail", { redis: process.env.URL }).createJob({}).save();',
};

/** Returns the project's folder, and the number and size of the files that it installed. */
async function install(scratch, ...packages) {
  const folder = mkdtempSync(join(scratch, "project-"));
  writeFileSync(join(folder, "package.json"), '{ "private": true }');
  await run(folder, "npm", "install", "--ignore-scripts", "--prefer-offline", ...packages);
  const sizes = readdirSync(join(folder, "node_modules"), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => statSync(join(entry.parentPath, entry.name)).size);
  return { folder, files: sizes.length, bytes: sizes.reduce((sum, size) => sum + size, 0) };
}

function bundle({ folder }, contents, conditions) {
  const stdin = { contents, resolveDir: folder };
  const options = { stdin, conditions, bundle: true, minify: true, platform: "node", write: false };
  return buildSync(options).outputFiles[0].contents;
}

const scratch = mkdtempSync(join(tmpdir(), "echomq-size-"));
try {
  const tarball = await packNode({ root, out: scratch, scratch, version: readPackage("..").version });
  const projects = [
    await install(scratch, tarball),
    await install(scratch, pinned("bullmq"), pinned("ioredis")),
    await install(scratch, pinned("bee-queue")),
  ];
  const [echomq, bullmq, beeQueue] = projects;
  const bundles = [
    bundle(echomq, PRODUCERS.echomq, ["echomq-no-embedded", "module"]),
    bundle(bullmq, PRODUCERS.bullmq),
    bundle(beeQueue, PRODUCERS.bee),
  ];
  const kB = (content) => whole(content.length / 1000);
  const rows = [
    ["Installed with dependencies, MB", ...projects.map(({ bytes }) => (bytes / 1e6).toFixed(1))],
    ["Installed files", ...projects.map(({ files }) => whole(files))],
    ["A producer's minified bundle, kB", ...bundles.map(kB)],
    ["The same, gzipped", ...bundles.map((content) => kB(gzipSync(content)))],
    ["The bundle with the embedded engine, kB", kB(bundle(echomq, PRODUCERS.echomq)), "", ""],
  ];
  console.log(`Sizes are the sums of the files' bytes. BullMQ is installed with ioredis. The bundles are esbuild's, and EchoMQ's uses
the export condition \`echomq-no-embedded\`.

${table(["Lower is better", "EchoMQ", "BullMQ", "bee-queue"], rows)}`);
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
