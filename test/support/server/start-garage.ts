/**
 * Starts Garage, an S3-compatible server, with one empty bucket. It has no telemetry or update check, and with this
 * configuration it looks for no peers and listens only on loopback.
 */

import { execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { vi } from "vitest";
import { condaProgram } from "./conda-server.ts";
import { freePort, watch } from "./start-server.ts";

export interface TestBucket {
  /** `BUCKET_URL` and the usual `AWS_` variables. */
  readonly env: Readonly<Record<string, string>>;
  stop(): Promise<void>;
}

const hex = (size: number): string => randomBytes(size).toString("hex");

export async function startGarage(): Promise<TestBucket> {
  const program = await condaProgram({ name: "garage", version: "2.2.0" });
  const folder = mkdtempSync(join(tmpdir(), "echomq-"));
  const [rpc, api] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const config = join(folder, "garage.toml");
  const settings = [
    `metadata_dir = "${folder}/meta"`,
    `data_dir = "${folder}/data"`,
    'db_engine = "sqlite"',
    "replication_factor = 1",
    `rpc_secret = "${hex(32)}"`,
    `rpc_bind_addr = "${rpc}"`,
    `rpc_public_addr = "${rpc}"`,
    "[s3_api]",
    's3_region = "test"',
    `api_bind_addr = "${api}"`,
  ];
  writeFileSync(config, settings.join("\n"), { mode: 0o600 });
  const child = spawn(program, ["-c", config, "server"], { stdio: "ignore" });
  const exited = once(child, "exit");
  const watcher = watch(child.pid!, folder);
  const garage = async (line: string) =>
    (await promisify(execFile)(program, ["-c", config, ...line.split(" ")])).stdout;
  await vi.waitFor(() => garage("status"), { timeout: 60_000 });
  const [node] = (await garage("node id -q")).split("@");
  const [keyId, secret] = [`GK${hex(12)}`, hex(32)];
  await garage(`layout assign -z test -c 1G ${node}`);
  await garage("layout apply --version 1");
  await garage("bucket create payloads");
  await garage(`key import --yes ${keyId} ${secret}`);
  await garage(`bucket allow --read --write --owner payloads --key ${keyId}`);
  return {
    env: {
      BUCKET_URL: `http://${api}/payloads`,
      AWS_REGION: "test",
      AWS_ACCESS_KEY_ID: keyId,
      AWS_SECRET_ACCESS_KEY: secret,
    },
    async stop() {
      watcher.kill("SIGKILL");
      child.kill("SIGKILL");
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
