/**
 * Runs jobs from the packed tarball with real tools in their default settings. Each group of tests is a row in
 * docs/operate/compatibility.md. Set `ECHOMQ_TOOLS_DIR` to a folder to keep the tools installed between runs.
 */

import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { transformWithOxc } from "vite";
import { beforeAll, describe, expect, it } from "vitest";
import { packedOf } from "../../../tools/release/npm-pack.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder, uniqueFolder } from "../../support/temp-folder.ts";
import { blocksOf } from "../docs/page.ts";
import { readJson, readText, root } from "../tidy/repository.ts";
import { ConsumerProject } from "./consumer-project.ts";
import { gitUrl, installFromGit } from "./git-install.ts";
import { JEST, NESTJS_FILES, NEXTJS_FILES } from "./jest-projects.ts";
import { serveNextApp } from "./next-app.ts";

const node = process.execPath;

/** The job's result in memory, in a folder and on the server. */
const RESULTS = [42, 42, 42];
/** In a sandbox process and in a sandbox thread. */
const TIMED_OUT = [expect.stringContaining("job_timeout"), expect.stringContaining("job_timeout")];
const MOUNTED = { hasScript: true, isPaused: true };
const WITH_PEERS = { jobs: RESULTS, ioredis: 42, tracing: 42, metrics: true };
const WITHOUT_PEERS = {
  jobs: RESULTS,
  ioredis: "invalid_connection",
  tracing: "missing_peer",
  metrics: "missing_peer",
};

const server = useServer({ tcp: true });
const folder = suiteFolder();
let tarball: string;
/** Has the package, the tools and the optional peers. */
let full: ConsumerProject;
/** Has only the package. */
let bare: ConsumerProject;

const url = () => `redis://127.0.0.1:${server().port}`;
const emptyProject = () => new ConsumerProject(uniqueFolder(folder), { url: url() });

/** Returns `name@version` for each of these packages, as `manifest` pins them. */
function pinned(names: readonly string[], manifest = "test/project/package/toolchains/package.json"): string[] {
  const { dependencies } = readJson(manifest) as { dependencies: Record<string, string> };
  return names.map((name) => `${name}@${dependencies[name]}`);
}

beforeAll(async () => {
  bare = emptyProject();
  const packed = packedOf(await bare.run("npm", "pack", root, "--ignore-scripts", "--json"));
  tarball = join(bare.folder, packed.filename);
  await bare.run("npm", "install", tarball);
  full = new ConsumerProject(process.env["ECHOMQ_TOOLS_DIR"] ?? join(folder, "full"), { url: url(), hasTools: true });
  if (!existsSync(full.bin("tsc"))) await full.run("npm", "ci");
  await full.run("npm", "install", "--no-save", tarball);
}, 600_000);

/** The path is too long for a socket file, so the command needs a link to reach the folder's owner. */
async function expectFolderToWork(runtime: string, ...flags: string[]): Promise<void> {
  const jobs = join(uniqueFolder(folder), "jobs".repeat(25));
  const run = (...command: string[]) => full.json(runtime, ...flags, "folder.mjs", jobs, ...command);
  const cli = "node_modules/echomq/dist/cli/main.js";
  expect(await run()).toEqual({ isJournalReplaced: true });
  expect(await run(node, cli)).toEqual(["stored", "attached"]);
  expect(await run(runtime, ...flags, cli)).toEqual(["attached"]);
}

describe("npm", () => {
  it.for(["app.mjs", "app.cjs"])("runs %s", async (file) => {
    expect(await bare.json(node, file)).toEqual(RESULTS);
  });

  it("loads the optional peers only if they are installed", async () => {
    expect(await bare.json(node, "peers.mjs")).toEqual(WITHOUT_PEERS);
    expect(await full.json(node, "peers.mjs")).toEqual(WITH_PEERS);
  });
});

describe("pnpm", () => {
  it("installs the tarball", async () => {
    const project = emptyProject();
    await project.run(full.bin("pnpm"), "add", `--store-dir=${join(folder, "store")}`, tarball);
    expect(await project.json(node, "app.mjs")).toEqual(RESULTS);
    expect(await project.run(project.bin("echomq"), "--help")).toContain("echomq");
  });

  it("installs from a git URL with the allow-list entry in the guide", async () => {
    const project = emptyProject();
    const url = await gitUrl(project, folder);
    const [, settings] = /^```yaml\n([^`]+)/m.exec(readText("docs/operate/compatibility.md"))!;
    project.write("pnpm-workspace.yaml", settings!.replace("git+URL#COMMIT", url));
    await project.run(full.bin("pnpm"), "add", `--store-dir=${join(folder, "store")}`, url);
    expect(await project.json(node, "app.mjs")).toEqual(RESULTS);
  });
});

describe("Bun", () => {
  it("hides the request that loads the package from handlers", async () => {
    expect(await full.json(full.bin("bun"), "first-request.mjs")).toEqual({ request: "acme", handler: "nobody" });
  });

  it("runs jobs", async () => {
    expect(await full.json(full.bin("bun"), "peers.mjs")).toEqual(WITH_PEERS);
  });

  it("keeps a folder through a snapshot and a restart, and lets commands attach", async () => {
    await expectFolderToWork(full.bin("bun"));
  });

  it("times out a sandboxed handler that never yields", async () => {
    expect(await full.json(full.bin("bun"), "looping-sandbox.mjs")).toEqual(TIMED_OUT);
  });

  it("does not fail a sandboxed job for an earlier job's rejection", async () => {
    expect(await full.json(full.bin("bun"), "sandbox.mjs")).toBe(1);
  });
});

describe("Deno", () => {
  it("hides the request that loads the package from handlers", async () => {
    expect(await full.json(full.bin("deno"), "run", "--allow-all", "first-request.mjs")).toEqual({
      request: "acme",
      handler: "nobody",
    });
  });

  it("runs jobs", async () => {
    expect(await full.json(full.bin("deno"), "run", "--allow-all", "peers.mjs")).toEqual(WITH_PEERS);
  });

  it("keeps a folder through a snapshot and a restart, and lets commands attach", async () => {
    await expectFolderToWork(full.bin("deno"), "run", "--allow-all");
  });

  it("asks for no permission beyond those in the guide to write to a folder", async () => {
    const [flags = ""] = /--allow-read.*(?= main\.ts)/.exec(readText("docs/operate/compatibility.md")) ?? [];
    const audit = join(uniqueFolder(folder), "audit");
    // In a terminal, Deno stops at a prompt for any other permission, even if the program could do without it.
    const deno = [`DENO_AUDIT_PERMISSIONS=${audit}`, full.bin("deno"), "run", "--no-prompt", ...flags.split(" ")];
    expect(await full.json("env", ...deno, "folder.mjs", uniqueFolder(folder))).toEqual({ isJournalReplaced: true });
    const asked = readFileSync(audit, "utf8").matchAll(/"permission":"sys","value":"(\w+)"/g);
    const names = new Set([...asked].map(([, name]) => name!));
    expect(names).toContain("hostname");
    expect([...names].filter((name) => !flags.includes(name))).toEqual([]);
  });

  it("times out a sandboxed handler that never yields", async () => {
    expect(await full.json(full.bin("deno"), "run", "--allow-all", "looping-sandbox.mjs")).toEqual(TIMED_OUT);
  });

  it("ends the endless loop of a thread sandbox by giving it a process, and warns", async () => {
    expect(await full.json(full.bin("deno"), "run", "--allow-all", "thread-sandbox.mjs")).toEqual({
      isLoopRunning: false,
      crash: expect.stringContaining("exited with code 3"),
      isMainThread: false,
      warnings: ["sandbox_thread_in_process"],
    });
  });
});

describe("TypeScript", () => {
  const subpaths = Object.keys((readJson("package.json") as { exports: object }).exports);
  const program = `
    ${subpaths
      .filter((subpath) => subpath !== "./package.json")
      .map((subpath, index) => `export * as entry${index} from "${subpath.replace(".", "echomq")}";`)
      .join("\n")}
    import { Queue, Worker } from "echomq";
    type Jobs = { double: { n: number } };
    const options = { connection: process.env.VALKEY_URL! };
    const queue = new Queue<Jobs>("typed", options);
    const worker = new Worker<Jobs, number>("typed", (job) => job.data.n * 2, options);
    worker.once("completed", (_job, result) => {
      console.log(result.toFixed());
      worker.close().then(() => queue.close());
    });
    queue.add("double", { n: 21 });
    // @ts-expect-error n must be a number
    () => queue.add("double", { n: "21" });
  `;

  it.for([
    ["node10", "commonjs", ["typed.ts"]],
    ["node16", "node16", ["typed.mts"]],
    ["node16", "node20", ["typed.cts"]],
    ["nodenext", "nodenext", ["typed.cts", "typed.mts"]],
    ["bundler", "esnext", ["typed.mts"]],
  ] as const)("compiles every entry point with %s resolution and %s modules", async ([resolution, module, files]) => {
    for (const file of files) full.write(file, program);
    const flags = `--strict --target es2021 --types node --module ${module} --moduleResolution ${resolution}`;
    await full.run(full.bin("tsc"), ...flags.split(" "), ...files);
    for (const file of files) expect(await full.json(node, file.replace(/ts$/, "js"))).toBe(42);
  });

  it("compiles echomq/prometheus without a Prometheus client", async () => {
    bare.write("metrics.mts", 'export * from "echomq/prometheus";');
    const flags = `--noEmit --strict --target es2021 --module node16 --types node --typeRoots`.split(" ");
    expect(await bare.run(full.bin("tsc"), ...flags, join(full.folder, "node_modules/@types"), "metrics.mts")).toBe("");
  });

  it("passes the tests of the workflow types", async () => {
    const assertions = JSON.stringify(join(root, "node_modules/expect-type/dist/index.js"));
    const header = `import { expectTypeOf } from ${assertions}; declare function test(...parts: unknown[]): void;`;
    const tests = readText("test/project/types/workflow.test-d.ts")
      .replace(/^import .* from "vitest";$/m, header)
      .replace("../../../src/index.ts", "echomq")
      .replace("../../../src/integrations/testing/index.ts", "echomq/testing");
    full.write("workflow.ts", tests);
    const flags = "--noEmit --strict --target es2021 --types node --module node20";
    expect(await full.run(full.bin("tsc"), ...flags.split(" "), "workflow.ts")).toBe("");
  });
});

describe("Jest", () => {
  const flags = ["--json", "--no-watchman", "--testTimeout=60000"];

  it("runs jobs with real and fake timers", async () => {
    const report = await full.json(node, ...JEST, ...flags, "\\.test\\.cjs$");
    expect(report).toMatchObject({ success: true, numPassedTests: 6 });
  });

  it("fails without its flag, with the message that the troubleshooting page quotes", async () => {
    const message = "Must use import to load ES Module";
    await expect(full.run(full.bin("jest"), "--no-watchman", "jobs.test.cjs")).rejects.toThrow(message);
    expect(readText("docs/guide/troubleshooting.md")).toContain(message);
  });

  it.for([
    [11, "nestjs-11"],
    [12, "frameworks"],
  ])("runs jobs in the set-up of NestJS %i", async ([, packages]) => {
    const nest = pinned(["@nestjs/common", "@nestjs/core"], `test/ecosystem/web/${packages}/package.json`);
    const tools = pinned(["jest", "ts-jest", "typescript"]);
    const project = emptyProject();
    await project.run("npm", "install", tarball, ...nest, nest[0]!.replace("common", "testing"), ...tools);
    for (const [name, text] of Object.entries(NESTJS_FILES)) project.write(name, text);
    expect(await project.json(node, ...JEST, ...flags)).toMatchObject({ success: true, numPassedTests: 3 });
  });

  it("runs jobs in the set-up of Next.js", async () => {
    for (const [name, text] of Object.entries(NEXTJS_FILES)) full.write(name, text);
    const report = await full.json(node, ...JEST, ...flags, "--config=next/jest.config.cjs");
    expect(report).toMatchObject({ success: true, numPassedTests: 1 });
  });
});

const ESBUILD_FLAGS = ["--bundle", "--minify", "--platform=node"];

/** Bundles are written to an empty project, where they cannot fall back on `node_modules`. */
const BUNDLERS = [
  ["esbuild", (to: string) => [...ESBUILD_FLAGS, `--outfile=${to}/main.js`]],
  ["webpack", (to: string) => ["--mode=production", "--target=node", `--output-path=${to}`]],
] as const;

describe.for(BUNDLERS)("%s", ([tool, argsFor]) => {
  it.for(["with", "without"])("makes a minified bundle %s the optional peers", async (peers) => {
    const target = emptyProject();
    await (peers === "with" ? full : bare).run(full.bin(tool), "./peers.mjs", ...argsFor(target.folder));
    expect(await target.json(node, "main.js")).toEqual(peers === "with" ? WITH_PEERS : WITHOUT_PEERS);
  });
});

/** For an ESM bundle with the banner in the guide. */
function esmFlags(to: string): string[] {
  const [banner] = /^--banner:js=.*/m.exec(readText("docs/operate/compatibility.md"))!;
  return [...ESBUILD_FLAGS, "--format=esm", banner.replaceAll('"', ""), `--outfile=${to}/main.mjs`];
}

describe("esbuild with ESM output", () => {
  const args = ["app.mjs", ...ESBUILD_FLAGS, "--format=esm"];

  it("needs no external package", async () => {
    const target = emptyProject();
    await bare.run(full.bin("esbuild"), ...args, `--outfile=${target.folder}/main.mjs`);
    expect(await target.json(node, "main.mjs")).toEqual(RESULTS);
  });

  it("loads the optional peers with the banner in the guide", async () => {
    const target = emptyProject();
    await full.run(full.bin("esbuild"), "peers.mjs", ...esmFlags(target.folder));
    expect(await target.json(node, "main.mjs")).toEqual(WITH_PEERS);
  });
});

describe.for([
  { installed: ["@prometheus-io/client"], own: "@prometheus-io/client", loaded: "@prometheus-io/client" },
  { installed: ["prom-client"], own: "prom-client", loaded: "prom-client" },
  { installed: ["prom-client", "@prometheus-io/client"], own: "prom-client", loaded: "prom-client" },
  { installed: ["prom-client", "@prometheus-io/client"], own: "@prometheus-io/client", loaded: "prom-client" },
])("a registry of $own, with $installed installed", ({ installed, own, loaded }) => {
  const program = `
    import { AggregatorRegistry, Registry } from "${own}";
    import { Registry as Loaded } from "${loaded}";
    import { Queue, Worker } from "echomq";
    import { prometheusMetrics } from "echomq/prometheus";
    const registry = new Registry();
    const queue = new Queue("mail", { connection: "memory:" });
    const metrics = prometheusMetrics({ registry, queues: [queue] });
    const fresh: Loaded = prometheusMetrics().registry;
    const worker = new Worker("mail", () => {}, { connection: "memory:" });
    new Promise((resolve) => worker.once("completed", resolve)).then(async () => {
      await worker.close();
      const json = await registry.getMetricsAsJSON();
      const [text, ofTwo] = [await metrics.text(), await AggregatorRegistry.aggregate([json, json]).metrics()];
      metrics.stop();
      const left = registry.getMetricsAsArray().length;
      console.log(JSON.stringify({ isLoaded: fresh instanceof Loaded, text, ofTwo, left }));
      await queue.close();
    });
    queue.add("send", {});
    // @ts-expect-error The option is typed, although a client may be missing.
    () => prometheusMetrics({ registry: "metrics" });
    // @ts-expect-error So is the result.
    () => metrics.registry.noSuchMethod();
  `;
  /** The totals of several processes are summed, but the queue's gauges are not. */
  const series = (processes: number): unknown =>
    expect.stringMatching(
      [
        `completed_total{queue="mail"} ${processes}`,
        `wait_seconds_count{queue="mail"} ${processes}`,
        'up{queue="mail"} 1\n',
      ].join("\n[^]*_"),
    );
  const expected = { isLoaded: true, text: series(1), ofTwo: series(2), left: 0 };
  let project: ConsumerProject;

  beforeAll(async () => {
    project = emptyProject();
    await project.run("npm", "install", tarball, ...pinned([...installed, "@types/node"]));
    project.write("metrics.mts", program);
    await project.run(
      full.bin("tsc"),
      ..."--strict --target es2021 --types node --module node16 metrics.mts".split(" "),
    );
  }, 600_000);

  it("gets the metrics on Node.js, Bun and Deno", async () => {
    expect(await project.json(node, "metrics.mjs")).toEqual(expected);
    expect(await project.json(full.bin("bun"), "--no-install", "metrics.mjs")).toEqual(expected);
    expect(await project.json(full.bin("deno"), "run", "--allow-all", "metrics.mjs")).toEqual(expected);
  });

  it.for(BUNDLERS)("gets them in a bundle from %s", async ([tool, argsFor]) => {
    const target = emptyProject();
    // Minifying takes most of webpack's time, and is tested above.
    const flags = tool === "webpack" ? ["--no-optimization-minimize"] : [];
    await project.run(full.bin(tool), "./metrics.mjs", ...argsFor(target.folder), ...flags);
    expect(await target.json(node, "main.js")).toEqual(expected);
  });

  it("gets them in an ESM bundle from esbuild", async () => {
    const target = emptyProject();
    await project.run(full.bin("esbuild"), "metrics.mjs", ...esmFlags(target.folder));
    expect(await target.json(node, "main.mjs")).toEqual(expected);
  });
});

describe("Express", () => {
  it("mounts the dashboard", async () => {
    expect(await full.json(node, "dashboard.mjs", "express")).toEqual(MOUNTED);
  });
});

describe("Fastify", () => {
  it("mounts the dashboard", async () => {
    expect(await full.json(node, "dashboard.mjs", "fastify")).toEqual(MOUNTED);
  });
});

describe("Hono 4", () => {
  it("mounts the HTTP API, which is loaded with require", async () => {
    expect(await full.json(node, "hono.cjs")).toEqual({ status: 200, data: { to: "ada" } });
  });
});

describe("Next.js", () => {
  it("runs a route's jobs on workers started in instrumentation", async () => {
    const origin = await serveNextApp(full);
    const response = await fetch(`${origin}/job`, { method: "POST", signal: AbortSignal.timeout(60_000) });
    expect(await response.json()).toEqual(RESULTS);
    expect(await full.json(node, "dashboard.mjs", origin)).toEqual(MOUNTED);
  });
});

describe.for(["the tarball", "a git URL"])("the README's samples, installed from %s", (source) => {
  const samples = blocksOf("README.md").filter(({ isRun }) => isRun);
  const printed = samples.map(({ output }) => `${output.join("\n")}\n`);
  /** Has no optional peer. */
  let project: ConsumerProject;

  beforeAll(async () => {
    expect(samples.length).toBeGreaterThan(1);
    project = emptyProject();
    await project.run("npm", "install", ...pinned(["next", "react", "react-dom"]));
    if (source === "the tarball") await project.run("npm", "install", tarball);
    else await installFromGit(project, await gitUrl(project, folder));
    for (const [at, { code }] of samples.entries()) {
      project.write(`sample-${at}.mts`, code);
      project.write(`sample-${at}.mjs`, (await transformWithOxc(code, "sample.ts")).code);
    }
  }, 600_000);

  async function outputsOf(run: (name: string) => Promise<string>): Promise<string[]> {
    const outputs: string[] = [];
    for (const at of samples.keys()) outputs.push(await run(`sample-${at}`));
    return outputs;
  }

  it("run on Node.js, Bun and Deno", async () => {
    expect(await outputsOf((name) => project.run(node, `${name}.mts`))).toEqual(printed);
    expect(await outputsOf((name) => project.run(full.bin("bun"), "--no-install", `${name}.mts`))).toEqual(printed);
    expect(await outputsOf((name) => project.run(full.bin("deno"), "run", "-A", `${name}.mts`))).toEqual(printed);
    expect(await project.json(node, "app.cjs")).toEqual(RESULTS);
  });

  it.for([
    ["esbuild", "main.mjs", (to: string) => [...ESBUILD_FLAGS, "--format=esm", `--outfile=${to}/main.mjs`]],
    ["webpack", "main.js", (to: string) => [...BUNDLERS[1][1](to), "--no-optimization-minimize"]],
  ] as const)("run in a bundle from %s", async ([tool, bundle, argsFor]) => {
    const outputs = await outputsOf(async (name) => {
      const target = emptyProject();
      await project.run(full.bin(tool), `./${name}.mjs`, ...argsFor(target.folder));
      return await target.run(node, bundle);
    });
    expect(outputs).toEqual(printed);
  });

  it("run in routes of Next.js", async () => {
    rmSync(join(project.folder, "next"), { recursive: true });
    for (const at of samples.keys()) {
      const route = `
        export async function POST() {
          const { log } = console;
          let text = "";
          console.log = (...parts) => (text += parts.join(" ") + "\\n");
          await import("../../../sample-${at}.mjs").finally(() => (console.log = log));
          return new Response(text);
        }
      `;
      project.write(`next/app/sample-${at}/route.js`, route);
    }
    const origin = await serveNextApp(project);
    const request = { method: "POST", signal: AbortSignal.timeout(60_000) };
    expect(await outputsOf(async (name) => await (await fetch(`${origin}/${name}`, request)).text())).toEqual(printed);
  });
});

describe("Two copies of EchoMQ", () => {
  it("share stores and recognise each other's errors", async () => {
    const installed = join(bare.folder, "node_modules", "echomq");
    cpSync(installed, `${installed}-copy`, { recursive: true });
    expect(await bare.json(node, "copies.mjs")).toEqual({
      isSeparate: true,
      isRequireSame: true,
      jobs: RESULTS,
      served: 42,
      errors: [true, true, true, false],
    });
  });
});

describe("OpenTelemetry ioredis instrumentation", () => {
  it("traces borrowed and owned clients without recording job data", async () => {
    const expected = { result: 42, isTraced: true, hasPayload: false };
    expect(await full.json(node, "traced.cjs")).toEqual([expected, expected]);
  });
});
