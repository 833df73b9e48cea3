/**
 * Opens the engine for a CLI command.
 *
 * The library shares engines and keeps reconnecting. A command has its own engine, whose calls time out with a coded
 * error.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Logger } from "../../core/engine/ports.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { WIRE_VERSION } from "../../protocol/wire-version.ts";
import { DeferredEngine } from "../../runtime/connection/deferred-engine.ts";
import { parseFileConnection } from "../../runtime/connection/file-connection.ts";
import { splitConnection } from "../../runtime/connection/shared-engines.ts";
import { truePath } from "../../runtime/platform/canonical-path.ts";
import { nodeFileLayer } from "../../runtime/platform/node-file-layer.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import { hasStore } from "../../storage/embedded/journal/folder-name.ts";
import { ValkeyEngine } from "../../storage/valkey/valkey-engine.ts";
import { connectionOf, type TlsFlags, type TlsPrefix } from "./tls-options.ts";

/** Options for opening an engine. */
export interface EngineRequest {
  /** A server URL or `file:<folder>`. */
  readonly url: string;
  readonly tls?: TlsFlags;
  /** Names the TLS options in messages. Default `--tls`. */
  readonly tlsPrefix?: TlsPrefix;
  /** If true, the protocol version is checked but never set. */
  readonly isReadonly: boolean;
  /** Reads a snapshot of a folder, even while another process has it open. Default false. */
  readonly isCopy?: boolean;
  /** Rejects a folder without a store, even for writing. Default false. */
  readonly needsStore?: boolean;
  /** The expected value of `{emq}:version`. Defaults to this package's protocol version. */
  readonly wireVersion: string | undefined;
  /** Receives connection logs. */
  readonly logger: Logger;
}

/** Starts connecting. Throws EchoMQError `invalid_connection`, `invalid_option` or `unknown_option`. */
export type OpenEngine = (request: EngineRequest) => Engine;

/** Opens an engine for a server or file store. */
export const openServer: OpenEngine = (request) => {
  const { url, isReadonly, wireVersion, logger } = request;
  const given = connectionOf(url, request.tls, request.tlsPrefix);
  if (typeof given === "string") return openFolder({ ...request, url: given });
  const [connection, options] = splitConnection(given);
  return new ValkeyEngine({
    ...options,
    connection,
    ports: { ...nodePorts(), logger },
    isReadonly,
    ...(wireVersion === undefined ? {} : { wireVersion }),
  });
};

/** Reads require an existing store. Otherwise a mistyped path would be created and appear empty. */
function openFolder(request: EngineRequest): Engine {
  const { url, isReadonly, isCopy = false, needsStore = false, wireVersion, logger } = request;
  const { path, fsync } = parseFileConnection(url);
  const folder = truePath(path);
  if (wireVersion !== undefined && wireVersion !== WIRE_VERSION) {
    throw new EchoMQError("unsupported", `File storage supports only ${WIRE_VERSION}: omit --wire-version`);
  }
  if ((isReadonly || needsStore) && !hasStore(nodeFileLayer(), folder)) {
    throw new EchoMQError("invalid_folder", `There is no store in ${folder}: check the path`, {
      details: { folder },
    });
  }
  const ports = { ...nodePorts(), logger };
  const place = { kind: "embedded", ports, wireVersion: WIRE_VERSION } as const;
  if (isCopy)
    return new DeferredEngine(
      place,
      async () => await (await import("../../runtime/platform/node-folder-copy.ts")).openFolderCopy({ ports, folder }),
    );
  return new DeferredEngine(
    place,
    async () =>
      await (await import("../../runtime/platform/node-file-engine.ts")).openFileEngine({
        ports,
        folder,
        fsync: fsync ?? "everysec",
      }),
  );
}
