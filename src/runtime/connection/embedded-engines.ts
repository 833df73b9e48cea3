/**
 * Opens the engines of `memory:` and `file:`. Import this file as `#embedded-engines`, which the export condition
 * `echomq-no-embedded` points at no-embedded-engines.ts instead.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Ports } from "../../core/engine/ports.ts";
import { EmbeddedEngine } from "../../storage/embedded/embedded-engine.ts";
import type { FileEngineOptions } from "../platform/node-file-engine.ts";

/** Creates an empty in-memory store. */
export function openMemory(ports: Ports): EmbeddedEngine {
  return new EmbeddedEngine({ ports });
}

/** Loads the file engine, and opens a folder. */
export async function openFolder(options: FileEngineOptions): Promise<Engine> {
  return await (await import("../platform/node-file-engine.ts")).openFileEngine(options);
}
