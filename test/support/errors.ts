/** Throws and catches errors, and reads their codes. */

import { inspect } from "node:util";
import type { EchoMQError } from "../../src/protocol/errors.ts";

export function throwing(error: unknown = new Error("no")): () => never {
  return () => {
    throw error;
  };
}

export const codeOf = (error: unknown) => (error as { code?: string } | undefined)?.code;

/** The error that a promise rejects with, or that a function throws or rejects with. Fails if there is none. */
export async function errorOf(call: Promise<unknown> | (() => unknown)): Promise<EchoMQError> {
  let value: unknown;
  try {
    value = await (typeof call === "function" ? call() : call);
  } catch (error) {
    return error as EchoMQError;
  }
  throw new Error(`Expected an error, but got ${inspect(value)}`);
}
