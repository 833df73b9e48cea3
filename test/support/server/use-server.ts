/**
 * Servers that start before a file's first test and stop after its last.
 *
 * A missing Valkey skips a quick test, and fails a long one with installation advice. A missing Redis skips the test.
 */

import { afterAll, beforeAll } from "vitest";
import { findRedis } from "../../../tools/server/find-server.ts";
import { type ClusterOptions, startCluster, type TestCluster } from "./start-cluster.ts";
import { type SentinelSet, startSentinel } from "./start-sentinel.ts";
import { type ServerOptions, startServer, type TestServer } from "./start-server.ts";

/**
 * Call it in the body of a file or `describe`; call what it returns inside tests.
 *
 * @example
 * const server = useServer({ config: { appendonly: "yes" } });
 * it("replies", async () => expect(await server().command("PING")).toBe("PONG"));
 */
export function useServer(options: ServerOptions = {}): () => TestServer {
  return useStarted(() => startServer(options));
}

/** The same for a cluster. */
export function useCluster(options: ClusterOptions = {}): () => TestCluster {
  return useStarted(() => startCluster(options));
}

/** The same for a primary with its replica and sentinels, which do not take a busy machine for a failure. */
export function useSentinel(): () => SentinelSet {
  return useStarted(() => startSentinel({ downAfterMs: 60_000 }));
}

function useStarted<Started extends { stop(): Promise<void> }>(start: () => Promise<Started>): () => Started {
  let started: Started | undefined;
  beforeAll(async () => {
    started = await start();
  }, 420_000);
  afterAll(async () => started?.stop());
  return () => {
    if (started === undefined) throw new Error("a server is started before the first test and not earlier");
    return started;
  };
}

/** Why there is no Redis 7.0 or later on this machine, for `describe.skipIf`; `undefined` when there is one. */
export function whyNoRedis(): string | undefined {
  if (process.env["ECHOMQ_VERSIONS"] === "require") return undefined;
  try {
    findRedis();
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
