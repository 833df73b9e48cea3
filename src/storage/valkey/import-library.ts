/** Imports a client library on first use. */

import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import type { LibraryClient } from "./client-types.ts";
import { requireIovalkey } from "./require-iovalkey.cjs";

/** A client class of a library. */
export interface LibraryClass {
  new (options: Readonly<Record<string, unknown>>): LibraryClient;
  readonly defaultOptions?: Readonly<Record<string, unknown>>;
}

/** @throws EchoMQError `invalid_connection` if the library is missing or fails to load. */
export async function importLibrary(name: "iovalkey" | "ioredis"): Promise<LibraryClass> {
  try {
    // esbuild tolerates a missing package only if its import is awaited directly inside `try`.
    const module: unknown = name === "iovalkey" ? requireIovalkey() : await import("ioredis");
    // Early versions of ioredis 5 have only a default export.
    const { Redis, default: whole } = module as { Redis?: LibraryClass; default: LibraryClass };
    return Redis ?? whole;
  } catch (cause) {
    const [reason = ""] = causeText(cause).split("\n");
    const advice = reason.startsWith("Dynamic require")
      ? `Bundle as CommonJS, or mark ${name} as external.`
      : `Run npm install ${name}.`;
    throw new EchoMQError("invalid_connection", `Could not load ${name}: ${reason}. ${advice}`, { cause });
  }
}
