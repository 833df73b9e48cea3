/** Installs each package of a release in an empty folder, and runs a job with it. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { findServer } from "../server/find-server.ts";
import { pythonWith, run } from "./run.mjs";

const NODE_JOB = `
  import { Queue, Worker } from "echomq";
  const connection = JSON.parse(process.argv[1]);
  const queue = new Queue("trial", { connection });
  const worker = new Worker("trial", (job) => job.data * 2, { connection });
  console.log(String(await queue.addAndWait("double", 21)));
  await worker.close();
  await queue.close();
`;

const PYTHON_JOB = `
import sys
from echomq import Queue, Worker

def double(job):
    print(job.data * 2)
    worker.stop()

worker = Worker("trial", {"double": double}, sys.argv[1])
Queue("trial", sys.argv[1]).add("double", 21)
worker.run()
`;

export async function tryPackages({ tarball, native, wheel, sdist }, scratch) {
  const emptyFolder = () => mkdtempSync(join(scratch, "trial-"));
  report(tarball, await runNodeJob(await npmProject(emptyFolder(), tarball), "memory:"));

  const project = await npmProject(emptyFolder(), tarball, native);
  const module = await run(project, join(project, "node_modules/.bin/echomq"), "native");
  const server = await startServer(emptyFolder(), module);
  try {
    report(native, await runNodeJob(project, { url: server.url, native: "require" }));
    // A client falls back to Lua if the module is of another revision.
    if (!(await server.commandStats()).includes("cmdstat_emq.turn")) {
      throw new Error(`${basename(native)} does not match ${basename(tarball)}`);
    }
    for (const path of [wheel, sdist]) {
      const folder = emptyFolder();
      report(path, await run(folder, await pythonWith(folder, path), "-c", PYTHON_JOB, server.url));
    }
  } finally {
    await server.stop();
  }
}

function report(path, output) {
  if (output !== "42") throw new Error(`The job run with ${basename(path)} printed "${output}" instead of 42`);
  console.log(`ok   ran a job with ${basename(path)}`);
}

async function npmProject(folder, ...packages) {
  writeFileSync(join(folder, "package.json"), '{ "private": true }');
  await run(folder, "npm", "install", ...packages);
  return folder;
}

function runNodeJob(project, connection) {
  return run(project, process.execPath, "--input-type=module", "-e", NODE_JOB, JSON.stringify(connection));
}

async function startServer(folder, module) {
  const socket = join(folder, "socket");
  const args = ["--port", "0", "--unixsocket", socket, "--save", "", "--loadmodule", module];
  const child = spawn(findServer().path, args, { cwd: folder, stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  for await (const line of createInterface(child.stdout)) {
    if (!/ready to accept connections/i.test(line)) continue;
    return {
      url: `unix://${socket}`,
      commandStats: () => text(connect(socket).end("INFO commandstats\r\nQUIT\r\n")),
      async stop() {
        child.kill();
        await exited;
      },
    };
  }
  throw new Error(`Valkey did not start with ${module}`);
}
