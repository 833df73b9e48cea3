/**
 * Carries the keys of encrypted queues to the functions that read errors, most of which have only an engine.
 *
 * Clients with and without a key can share a connection, so the keys belong to a view of it.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { withMember } from "../../core/engine/engine-view.ts";
import { KEYLESS, type StoredTexts } from "./stored-texts.ts";

type TextsOfQueue = (queue: string) => StoredTexts;

const TEXTS = Symbol("texts");

/** Returns a view of `engine` whose readers decrypt with these keys. */
export function withTexts(engine: Engine, textsOfQueue: TextsOfQueue): Engine {
  return withMember(engine, TEXTS, textsOfQueue);
}

/** The keys that an engine has for a queue. Only a view has any. */
export function textsOf(engine: Engine, queue: string): StoredTexts {
  return (Reflect.get(engine, TEXTS) as TextsOfQueue | undefined)?.(queue) ?? KEYLESS;
}
