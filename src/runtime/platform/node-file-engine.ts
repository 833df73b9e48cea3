/**
 * Opens the embedded engine on a local folder.
 */

import type { Ports } from "../../core/engine/ports.ts";
import { EmbeddedEngine } from "../../storage/embedded/embedded-engine.ts";
import type { FsyncMode } from "../../storage/embedded/journal/journal-start.ts";
import { nodeFileLayer } from "./node-file-layer.ts";

/** Options of {@link openFileEngine}. */
export interface FileEngineOptions {
  readonly ports: Ports;
  readonly folder: string;
  readonly fsync: FsyncMode;
}

/**
 * Opens the store in a folder, creating the folder if needed.
 *
 * @throws EchoMQError `invalid_folder`, `folder_in_use`, `folder_format` or `folder_damaged`.
 */
export async function openFileEngine({ ports, folder, fsync }: FileEngineOptions): Promise<EmbeddedEngine> {
  return await EmbeddedEngine.open({ ports, store: { layer: nodeFileLayer(), folder, fsync } });
}
