/**
 * The server finder rejects unsuitable servers, and explains what to install if there is none.
 *
 * Each case runs it in a separate environment, where a script that prints a version acts as the server.
 */

import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { tempFolder } from "../temp-folder.ts";

const finder = fileURLToPath(new URL("../../../tools/server", import.meta.url));

function setup() {
  const folder = tempFolder();
  // The finder looks for its cache beside itself, so a linked copy has a cache of its own.
  mkdirSync(join(folder, "tools"));
  mkdirSync(join(folder, "bin"));
  symlinkSync(finder, join(folder, "tools", "server"));
  const program = (name: string, version: string) => {
    const path = join(folder, name);
    writeFileSync(path, `#!/bin/sh\necho "${version} sha=00000000:0 malloc=libc bits=64 build=0"\n`);
    chmodSync(path, 0o755);
    return path;
  };
  const find = (environment: Record<string, string>) => {
    const entry = join(folder, "tools", "server", "find-server.ts");
    const args = ["--preserve-symlinks", "--preserve-symlinks-main", entry];
    const env = { PATH: join(folder, "bin"), ...environment };
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
    return { status, stdout, stderr };
  };
  return { program, find };
}

describe("findServer", () => {
  it("uses the server that the environment variable names", () => {
    const { program, find } = setup();
    const path = program("mine", "Valkey server v=8.1.3");
    expect(find({ ECHOMQ_TEST_SERVER: path })).toMatchObject({
      status: 0,
      stdout: expect.stringContaining(`valkey 8.1.3 ${path}`),
    });
  });

  it("uses the server on the PATH", () => {
    const { program, find } = setup();
    const path = program("bin/valkey-server", "Valkey server v=9.0.0");
    expect(find({})).toMatchObject({ status: 0, stdout: expect.stringContaining(`valkey 9.0.0 ${path}`) });
  });

  it("rejects a named server that is too old, another product, or missing", { tags: "slow" }, () => {
    const { program, find } = setup();
    const old = find({ ECHOMQ_TEST_SERVER: program("old", "Valkey server v=7.2.8") });
    expect(old).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("is version 7.2.8; 8.0 or later is needed"),
    });
    const redis = find({ ECHOMQ_TEST_SERVER: program("redis", "Redis server v=7.0.15") });
    expect(redis).toMatchObject({ status: 1, stderr: expect.stringContaining("is not a Valkey server") });
    const nothing = find({ ECHOMQ_TEST_SERVER: "/nowhere/valkey-server" });
    expect(nothing).toMatchObject({ status: 1, stderr: expect.stringContaining("is not a program") });
  });

  it("skips an old server on the PATH, and says what to install if it cannot download one", () => {
    const { program, find } = setup();
    program("bin/valkey-server", "Valkey server v=7.2.8");
    const { status, stderr } = find({});
    expect(status).toBe(1);
    expect(stderr).toContain("No valkey-server 8.0 or later was found");
    expect(stderr).toContain(process.platform === "darwin" ? "brew install valkey" : "conda-forge valkey-server");
    expect(stderr).toContain("ECHOMQ_TEST_SERVER=");
  });
});

describe("findRedis", () => {
  it("reports why there is no Redis instead of failing", () => {
    const { program, find } = setup();
    program("bin/valkey-server", "Valkey server v=8.0.1");
    expect(find({})).toMatchObject({ status: 0, stdout: expect.stringContaining("redis SKIP No redis-server 7.0") });
  });

  it("does not accept a Valkey installed as redis-server", () => {
    const { program, find } = setup();
    program("bin/valkey-server", "Valkey server v=8.0.1");
    program("bin/redis-server", "Valkey server v=8.0.1");
    expect(find({}).stdout).toContain("redis SKIP");
  });
});
