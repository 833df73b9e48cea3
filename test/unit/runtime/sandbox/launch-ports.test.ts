/** The `sandbox` option, how a process or thread is started for it, and how its end is reported. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Limiter } from "../../../../src/api/limiter.ts";
import { launch } from "../../../../src/runtime/sandbox/launch-ports.ts";
import { inheritedFlags } from "../../../../src/runtime/sandbox/node-flags.ts";
import { SandboxHost } from "../../../../src/runtime/sandbox/sandbox-host.ts";
import { type SandboxOptions, sandboxSettings } from "../../../../src/runtime/sandbox/sandbox-options.ts";
import { thisThread } from "../../../../src/runtime/sandbox/this-thread.ts";
import { throwing } from "../../../support/errors.ts";
import { MODULE, pretendRuntime, simulatedPlatform } from "./simulated-sandboxes.ts";

/** Sets a property until the test ends. */
function override(object: object, name: string, value: unknown): void {
  const before = Object.getOwnPropertyDescriptor(object, name);
  Object.defineProperty(object, name, { value, configurable: true, writable: true });
  onTestFinished(() => {
    if (before === undefined) Reflect.deleteProperty(object, name);
    else Object.defineProperty(object, name, before);
  });
}

function setup(options: SandboxOptions = {}, ownFlags: string[] = []) {
  const parts = simulatedPlatform();
  override(process, "execArgv", ownFlags);
  const exits: string[] = [];
  const launched = launch(sandboxSettings(MODULE, options), {
    onExit: (how) => exits.push(how),
    onMessage: () => {},
  });
  return { ...parts, launched, exits, child: parts.children[0]! };
}

const script = (name: string): unknown => expect.stringMatching(new RegExp(`child.${name}\\.js$`));

describe("the sandbox option", () => {
  it.each([
    ["thread", { mode: "thread" }],
    [{}, {}],
    [{ recycleAfterJobs: 1, recycleAboveMb: 1, heapLimitMb: 16 }, undefined],
    [{ recycleAfterJobs: 2 ** 31 - 1, execArgv: ["--import", "tsx"] }, undefined],
    [
      { startTimeout: 1, idleTimeout: "100w" },
      { startTimeoutMs: 1, idleTimeoutMs: 60_480_000_000 },
    ],
  ] as const)("accepts %j", (option, expected) => {
    const defaults = { module: "./a.js", mode: "process", startTimeoutMs: 60_000, idleTimeoutMs: 30_000 };
    expect(sandboxSettings("./a.js", option)).toMatchObject({ ...defaults, ...(expected ?? (option as object)) });
  });

  it.each([
    ["fork", "sandbox"],
    [{ recycleAfterJobs: 0 }, "sandbox.recycleAfterJobs"],
    [{ recycleAfterJobs: 2 ** 31 }, "sandbox.recycleAfterJobs"],
    [{ recycleAboveMb: 0 }, "sandbox.recycleAboveMb"],
    [{ heapLimitMb: 15 }, "sandbox.heapLimitMb"],
    [{ execArgv: "--import tsx" }, "sandbox.execArgv"],
    [{ execArgv: ["--stack-size", 900] }, "sandbox.execArgv"],
    [{ startTimeout: 0 }, "sandbox.startTimeout"],
    [{ startTimeout: 2 ** 31 }, "sandbox.startTimeout"],
    [{ idleTimeout: 0 }, "sandbox.idleTimeout"],
    [{ heapLimit: 64 }, "heapLimit"],
  ])("rejects %j, and names %s", (given, option) => {
    const error = expect.objectContaining({ details: expect.objectContaining({ option }) });
    expect(() => sandboxSettings(MODULE, given as never)).toThrow(error);
  });

  it("takes a file: URL as the module", () => {
    expect(sandboxSettings(new URL(MODULE), "process").module).toBe(MODULE);
  });

  it.each([
    ["", '""'],
    [undefined, "undefined"],
    [() => {}, "a function"],
    [new URL("data:,x"), '"data:,x"'],
  ])("rejects the module %s", (module, shown) => {
    expect(() => sandboxSettings(module, "process")).toThrow(`file: URL of a handler module, not ${shown}`);
  });
});

it("a sandbox can have neither sandboxes of its own nor a limiter without a server", () => {
  override(thisThread(), "isSandbox", true);
  expect(() => new SandboxHost(MODULE, "thread")).toThrow("A sandbox cannot start a sandboxed worker");
  expect(() => new Limiter("api", { connection: "memory:", concurrency: 1 })).toThrow("needs a server connection");
});

it.each([
  ["--import tsx --inspect=9229 --enable-source-maps", "--import tsx --enable-source-maps"],
  ["-e code -r setup -p code", "-r setup"],
  ["--input-type module --watch-path src --test --no-warnings", "--no-warnings"],
  ["--expose-gc --preserve-symlinks --experimental-test-snapshots", undefined],
])("a sandbox inherits no flag that selects a program or a port: %s", (flags, kept) => {
  expect(inheritedFlags(flags.split(" ")).join(" ")).toBe(kept ?? flags);
});

describe("a process", () => {
  it.each([
    [{}, ["--import", "tsx"]],
    [{ execArgv: [] }, []],
    [{ heapLimitMb: 64 }, ["--import", "tsx", "--max-old-space-size=64"]],
  ])("with %j gets the flags %j and its parent's ID", (options, execArgv) => {
    const [path, args, forkOptions] = setup(options, ["--inspect", "--import", "tsx"]).child.launchedWith;
    expect([path, args]).toEqual([script("main"), [String(process.pid)]]);
    expect(forkOptions).toMatchObject({ execArgv, serialization: "advanced" });
  });

  it.each([
    ["linux", true, false, { detached: true, stdio: ["ignore", "inherit", "pipe", "ipc"] }],
    ["win32", false, true, { detached: false, stdio: ["ignore", "pipe", "inherit", "ipc"] }],
  ])("on %s shares only terminals, and has a group where there are any", (platform, isOut, isErr, expected) => {
    override(process, "platform", platform);
    override(process.stdout, "isTTY", isOut);
    override(process.stderr, "isTTY", isErr);
    expect(setup().child.launchedWith[2]).toMatchObject(expected);
  });

  it.each([
    [{}, []],
    [{ heapLimitMb: 64 }, ["64"]],
  ])("holds the thread on Deno, given %j", (options, limit) => {
    pretendRuntime("deno");
    const { launchedWith } = setup({ mode: "thread", ...options }).child;
    expect(launchedWith.slice(0, 2)).toEqual([script("thread-host"), [String(process.pid), ...limit]]);
  });

  it.each([
    [0, null, "exited with code 0"],
    [null, "SIGSEGV", "was killed by SIGSEGV"],
    [null, "SIGABRT", "was killed by SIGABRT and may have run out of memory"],
    [null, "SIGKILL", "was killed by SIGKILL and may have run out of memory"],
  ])("that ends with %s and %s is reported once, and takes its group with it", async (code, signal, how) => {
    const { child, world, exits, kill } = setup();
    child.emit("error", new Error("write EPIPE"));
    child.exit(code, signal);
    await world.advance(2000);
    expect([exits, kill.mock.calls]).toEqual([[how], [[-(2 ** 30), "SIGKILL"]]]);
  });

  it("that cannot start is reported with the reason, and no group is killed", async () => {
    const { child, world, exits, kill } = setup();
    Object.assign(child, { pid: undefined, stdout: null, stderr: null }).emit("error", new Error("spawn EAGAIN"));
    child.exit(-11);
    await world.settle();
    expect([exits, kill.mock.calls]).toEqual([["could not start: spawn EAGAIN"], []]);
  });

  it("is reported after a second if a detached subprocess holds one of its pipes open", async () => {
    const { child, world, exits, kill } = setup();
    kill.mockImplementation(throwing(new Error("ESRCH")));
    child.stderr!.destroy();
    child.emit("exit", 1, null);
    await world.advance(999);
    expect(exits).toEqual([]);
    await world.advance(1);
    child.emit("close", 1, null);
    expect(exits).toEqual(["exited with code 1"]);
    expect([child.stdout!.unref.mock.calls.length, child.stderr!.unref.mock.calls.length]).toEqual([1, 0]);
  });

  it("is sent nothing after it has disconnected", () => {
    const { child, launched } = setup();
    child.connected = false;
    launched.send({ emq: "exit" });
    expect(child.received).toEqual([]);
  });
});

describe("a thread", () => {
  it.each([
    [{}, ["--import", "tsx"], {}],
    [{}, ["--input-type=module", "--import", "tsx"], { execArgv: ["--import", "tsx"] }],
    [{ execArgv: ["--no-warnings"] }, ["--import", "tsx"], { execArgv: ["--no-warnings"] }],
    [{ heapLimitMb: 64 }, [], { resourceLimits: { maxOldGenerationSizeMb: 64 } }],
  ])("with %j, in a process with %j, gets %j", (options, ownFlags, expected) => {
    expect(setup({ mode: "thread", ...options }, ownFlags).child.launchedWith).toStrictEqual([
      script("main"),
      { resourceLimits: {}, stdout: true, stderr: true, ...expected },
    ]);
  });

  it.each([
    [undefined, "exited with code 1"],
    [new Error("heap out of memory"), "failed: heap out of memory"],
  ])("that ends after the error %s has %s", (error, how) => {
    const { child, exits } = setup({ mode: "thread" });
    if (error !== undefined) child.emit("error", error);
    child.emit("exit", 1);
    expect(exits).toEqual([how]);
  });
});

it.each(["process", "thread"] as const)("a %s writes through the worker's own streams", (mode) => {
  const { child } = setup({ mode });
  const written = (["stdout", "stderr"] as const).map((name) => {
    const write = vi.spyOn(process[name], "write").mockReturnValue(true);
    child[name]!.emit("data", Buffer.from(`to ${name}`));
    return write.mock.calls.map(([bytes]) => String(bytes));
  });
  expect(written).toEqual([["to stdout"], ["to stderr"]]);
});
