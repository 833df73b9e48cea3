/**
 * Loads optional peer dependencies on demand, so that a missing one produces an error that says what to install.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import { requirePeer } from "./optional-peers.cjs";

/**
 * Returns the package, typed by the caller.
 *
 * @throws EchoMQError `missing_peer` if it is not installed. Other load errors are rethrown unchanged.
 */
export function peerPackage<Module>(
  name: "prom-client" | "@opentelemetry/api",
  owner: string,
  load: (name: string) => unknown = requirePeer,
): Module {
  try {
    return load(name) as Module;
  } catch (error) {
    // The name matters: an installed peer that lacks a dependency fails with the same code.
    const missing = /(?:Cannot find (?:module|package)|Dynamic require of) ["'](.+?)["']/.exec(
      (error as Error).message,
    );
    if (missing?.[1] !== name) throw error;
    throw new EchoMQError("missing_peer", `${owner} needs the package ${name}: npm install ${name}`, {
      cause: error,
      details: { package: name },
    });
  }
}
