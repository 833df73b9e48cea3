/**
 * Follows the tutorial in an empty project with the packed tarball. It saves each `js` block under the name in its
 * first line, runs each `sh` block, and waits for the lines of each `text` block.
 */

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { packedOf } from "../../../tools/release/npm-pack.ts";
import { freePort } from "../../support/server/start-server.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { ConsumerProject } from "../package/consumer-project.ts";
import { readText, root } from "../tidy/repository.ts";

const folder = suiteFolder();
const server = useServer({ tcp: true });

class Terminals {
  readonly #project: ConsumerProject;
  #stopWorker: (() => Promise<unknown>) | undefined;
  /** What the worker and the dashboard have printed since the last expected text. */
  #output = "";
  #lastPrinted = "";

  constructor(project: ConsumerProject) {
    this.#project = project;
  }

  async type(command: string): Promise<void> {
    // The test's own Valkey is already running, on a free port.
    if (command === "docker compose up -d") return;
    if (command.startsWith("export ECHOMQ_URL=")) this.#project.env["ECHOMQ_URL"] = server().url;
    else if (command.startsWith("npx --no echomq dashboard")) await this.#openDashboard(command.split(" ").slice(3));
    else if (/^node (?:--watch )?worker\.mjs$/.test(command)) {
      if (this.#stopWorker !== undefined) expect(await this.#stopWorker()).toBe(0);
      this.#stopWorker = this.#start(...command.split(" ").slice(1));
    } else {
      this.#lastPrinted = await this.#project.run("sh", "-c", command);
    }
  }

  async expectText(text: string): Promise<void> {
    const printed = () => this.#lastPrinted + this.#output;
    await until(() => printed().includes(text) || `Expected:\n${text}Printed:\n${printed()}`);
    this.#output = "";
  }

  async #openDashboard(args: string[]): Promise<void> {
    const stop = this.#start(this.#project.bin("echomq"), ...args, "--port", "0");
    const address = () => /http:\/\/127\.0\.0\.1:\d+/.exec(this.#output)?.[0];
    await until(() => address() !== undefined || this.#output);
    const overview = async () => (await fetch(`${address()}/_api/overview?input={}`)).text();
    await until(async () => (await overview()).includes('"dead":1'), "the dashboard shows no dead job");
    await stop();
  }

  /** Returns a function that presses Ctrl-C and resolves to the exit code. */
  #start(...args: string[]): () => Promise<unknown> {
    const child = spawn(process.execPath, args, { cwd: folder, env: this.#project.env, detached: true });
    const exited = once(child, "exit");
    // `--watch` runs the worker as a child of its own, so the whole process group must end.
    onTestFinished(() => {
      if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, "SIGKILL");
    });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (this.#output += String(chunk)));
    return async () => {
      child.kill("SIGINT");
      await exited;
      return child.exitCode;
    };
  }
}

it("the tutorial prints what it shows", async () => {
  const project = new ConsumerProject(folder, { url: server().url });
  const pack = ["pack", "--ignore-scripts", "--json", `--pack-destination=${folder}`];
  const { filename } = packedOf(String(execFileSync("npm", pack, { cwd: root })));
  await project.run("npm", "install", join(folder, filename));

  const [, lessons = ""] = readText("docs/start/getting-started.md").split("## Run your first job");
  const blocks = [...lessons.matchAll(/^```(\w+)\n([\s\S]*?)^```$/gm)];
  expect(new Set(blocks.map(([, language]) => language))).toEqual(new Set(["js", "sh", "text", "yaml"]));
  const port = await freePort();
  project.env["PORT"] = String(port);
  const terminals = new Terminals(project);
  for (const [, language, text = ""] of blocks) {
    if (language === "js") project.write(/^\/\/ (\S+)/.exec(text)![1]!, text);
    else if (language === "yaml") expect(text).toBe(readText("examples/project/compose.yaml"));
    else if (language === "text") await terminals.expectText(text);
    else for (const command of text.trim().split("\n")) await terminals.type(command);
  }
  const served = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  await until(async () => (await served("/healthz")) === "ready\n", "the worker is not ready");
  expect(await served("/_api/overview?input={}")).toContain('"reports"');

  project.write("reports.mjs", `${readFileSync(join(folder, "reports.mjs"), "utf8")}console.log("Reloaded");\n`);
  await terminals.expectText("Reloaded\n");
});
