/** The columns of the benchmark: EchoMQ on each of its engines and stores, and other queues. */

import { existsSync, readFileSync } from "node:fs";
import { REVISION } from "../dist/protocol/revision.generated.js";
import { MODULE_PATH } from "../tools/rust/module-path.ts";

export interface Column {
  readonly name: string;
  readonly title: string;
  /** A file in driver/. */
  readonly driver: string;
  /** Passed to the driver. */
  readonly settings?: object;
  readonly server: "valkey" | "module" | "serve" | "none";
  readonly serverArgs?: readonly string[];
  /** Waits for the disk on every write, so it runs fewer jobs. */
  readonly isSlow?: boolean;
}

const LUA = { driver: "echomq", server: "valkey", settings: { native: "off" } } as const;
const EMBEDDED = { driver: "echomq", server: "none" } as const;

const aof = (fsync: string) => ({ ...LUA, serverArgs: ["--appendonly", "yes", "--appendfsync", fsync] });
const file = (fsync: string) => ({ ...EMBEDDED, settings: { fsync } });

export const COLUMNS: readonly Column[] = [
  { name: "lua", title: "EchoMQ, Lua", ...LUA },
  { name: "native", title: "EchoMQ, module", driver: "echomq", server: "module", settings: { native: "require" } },
  { name: "embedded", title: "EchoMQ, embedded", ...EMBEDDED },
  { name: "serve", title: "EchoMQ, echomq serve", ...LUA, server: "serve" },
  { name: "file", title: "EchoMQ, file store", ...file("everysec") },
  { name: "file-always", title: "EchoMQ, file store, fsync always", ...file("always"), isSlow: true },
  { name: "aof", title: "EchoMQ, Lua, AOF", ...aof("everysec") },
  { name: "aof-always", title: "EchoMQ, Lua, AOF, fsync always", ...aof("always"), isSlow: true },
  { name: "bullmq", title: "BullMQ", driver: "bullmq", server: "valkey" },
  { name: "bee-queue", title: "bee-queue", driver: "bee-queue", server: "valkey" },
  { name: "groupmq", title: "GroupMQ", driver: "groupmq", server: "valkey" },
];

/** A client falls back to Lua if the module has other transitions, so the module's column would measure Lua. */
function assertCurrent(modulePath: string): void {
  if (readFileSync(modulePath).includes(REVISION)) return;
  throw new Error("The native module is out of date: run npm run build:native");
}

/** Returns why a column cannot run on this machine, or `undefined` if it can. Throws for an outdated module. */
export function skipReason(column: Pick<Column, "server">, modulePath: string = MODULE_PATH): string | undefined {
  if (column.server === "module") {
    if (!existsSync(modulePath)) return "run npm run build:native first";
    assertCurrent(modulePath);
  }
  return undefined;
}
