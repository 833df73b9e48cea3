/** Recognises a server that deletes keys when it is full, and so can lose a job that it has accepted. */

import { EchoMQError } from "../../protocol/errors.ts";
import type { Engine } from "./engine.ts";

/** What an operator does about such a server. */
export const EVICTION_ADVICE = "Set maxmemory-policy to noeviction, which needs no restart";

/**
 * Returns the policy by which a server evicts keys, given its `INFO memory`, or `undefined` if it never does.
 *
 * A `maxmemory` of 0 is no limit. A service that leaves the field out has a limit all the same.
 */
export function evictionPolicyOf(info: string): string | undefined {
  const policy = /^maxmemory_policy:(\S+)/m.exec(info)?.[1];
  return policy === "noeviction" || /^maxmemory:0\s*$/m.test(info) ? undefined : policy;
}

/** Like {@link evictionPolicyOf}, but `undefined` if the engine's connection accepts the risk. */
export function refusedPolicyOf(engine: Engine, info: string): string | undefined {
  return engine.allowsEviction === true ? undefined : evictionPolicyOf(info);
}

/** Says what a policy can cost. Under `volatile-*`, jobs stay, because they have no expiry. */
export function evictionText(policy: string): string {
  const lost = policy.startsWith("volatile-") ? "results, rate limits and the keys that prevent duplicates" : "jobs";
  return `The server has the policy ${policy}, so it deletes ${lost} when it is full`;
}

/** The error of an add that was not sent to such a server. */
export function evictionError(policy: string): EchoMQError {
  const option = "To accept that risk instead, add allowEviction=true to the connection's URL or options";
  const message = `${evictionText(policy)}, and gets no new jobs. ${EVICTION_ADVICE}. ${option}.`;
  return new EchoMQError("evicting_server", message, { details: { policy } });
}
