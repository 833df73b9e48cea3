/**
 * Clients that the newest generators make from the OpenAPI document work without any change to it or to their code.
 * Each program in `clients/` adds, repeats, reads, sends, cancels and gets an error, and prints the outcomes.
 */

import { once } from "node:events";
import { cpSync, readdirSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { createHttpApi } from "../../../src/integrations/http/index.ts";
import { ConsumerProject } from "../../project/package/consumer-project.ts";
import { tempFolder } from "../../support/temp-folder.ts";

const TOKEN = "0123456789abcdef";
const OUTCOMES = "added duplicate 2 scheduled ada@example.com sent removed 404 not_found\n";

/** A project with the API's document and the programs. `use` passes the API's address and token to one of them. */
async function setup(name: string) {
  const queue = new Queue("mail", { connection: `memory:${name}` });
  const server = createServer(createHttpApi({ queues: [queue], token: TOKEN, basePath: "/api" }).node);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => queue.close().finally(() => server.close().closeAllConnections()));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/api`;
  const project = new ConsumerProject(tempFolder(), { url: "" });
  cpSync(join(import.meta.dirname, "clients"), project.folder, { recursive: true });
  project.write("openapi.json", await (await fetch(`${url}/openapi.json`)).text());
  const use = (program: string, ...args: string[]) => project.run(program, ...args, url, TOKEN);
  return { project, use };
}

it("openapi-typescript", async () => {
  const { project, use } = await setup("typescript");
  // npm chooses the newest TypeScript that the generator supports.
  await project.run("npm", "install", "--no-prefer-offline", "openapi-typescript", "openapi-fetch", "@types/node");
  process.stdout.write(await project.run("npm", "ls"));
  project.env["REDOCLY_TELEMETRY"] = "off";
  await project.run(project.bin("openapi-typescript"), "openapi.json", "--output", "schema.d.mts");
  cpSync(join(project.folder, "client.mts.txt"), join(project.folder, "client.mts"));
  await project.run(
    project.bin("tsc"),
    ..."--strict --skipLibCheck --module node16 --target es2022 client.mts".split(" "),
  );
  expect(await use(process.execPath, "client.mjs")).toBe(OUTCOMES);
});

it("openapi-python-client", async () => {
  const { project, use } = await setup("python");
  const bin = (name: string) => join(project.folder, "venv/bin", name);
  await project.run("python3", "-m", "venv", "venv");
  await project.run(bin("pip"), "install", "--disable-pip-version-check", "--no-compile", "openapi-python-client");
  process.stdout.write(await project.run(bin("openapi-python-client"), "--version"));
  // The generator formats its output with the Ruff that it has installed.
  project.env["PATH"] = `${bin("")}:${project.env["PATH"]}`;
  const flags = "--path openapi.json --meta none --output-path echo_client --fail-on-warning";
  await project.run(bin("openapi-python-client"), "generate", ...flags.split(" "));
  expect(await use(bin("python"), "client.py")).toBe(OUTCOMES);
});

it("openapi-generator for Go", async () => {
  const { project, use } = await setup("go");
  const artifact = "-Dartifact=org.openapitools:openapi-generator-cli:RELEASE";
  await project.run("mvn", "--batch-mode", "--quiet", "dependency:copy", artifact, "-DoutputDirectory=.");
  const jar = readdirSync(project.folder).find((name) => name.endsWith(".jar"))!;
  process.stdout.write(`${jar}\n`);
  await project.run("java", "-jar", jar, ..."generate -i openapi.json -g go -o go".split(" "));
  cpSync(join(project.folder, "client.go"), join(project.folder, "go/cmd/client.go"));
  await project.run("go", "-C", "go", "mod", "tidy");
  expect(await use("go", "-C", "go", "run", "./cmd")).toBe(OUTCOMES);
});
