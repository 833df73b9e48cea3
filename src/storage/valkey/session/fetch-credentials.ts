/**
 * Fetches credentials from the user's function before a socket opens.
 *
 * Nothing is cached, so a reconnect never reuses an expired token. A failing function counts as a failed connection
 * attempt: the link retries it, and also bounds how long it may take.
 */

import { runInCleanContext } from "../../../core/engine/context-ports.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import type { Credentials, CredentialsProvider } from "../connection.ts";

/** Calls the provider and validates its result. */
export function fetchCredentials(provider: CredentialsProvider): Promise<Credentials> {
  return credentialsFrom(provider).catch((cause: unknown) => {
    throw new Error(`the credentials function failed: ${causeText(cause)}`, { cause });
  });
}

async function credentialsFrom(provider: CredentialsProvider): Promise<Credentials> {
  const given: unknown = await runInCleanContext(provider);
  const { username, password } = (given ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof password === "string" && username === undefined) return { password };
  if (typeof password === "string" && typeof username === "string") return { username, password };
  // The value may be a secret, so the message leaves it out.
  throw new Error("it must return { password } or { username, password }, with strings as values");
}
