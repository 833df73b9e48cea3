/**
 * Downloads missing servers once, before any test needs one. A failure is ignored here: the affected tests report it,
 * and unit tests need no server. Only the long suite uses Redis.
 */

import { findRedis, findServer } from "../../../tools/server/find-server.ts";

/** Vitest calls it before the first file. */
export function setup(): void {
  for (const find of process.env["ECHOMQ_LONG"] === "1" ? [findServer, findRedis] : [findServer]) {
    try {
      find();
    } catch {
      // Without a network, each test that needs the server would wait for another download to fail.
      process.env["ECHOMQ_DOWNLOAD"] = "off";
    }
  }
}
