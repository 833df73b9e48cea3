/**
 * Chooses between native commands (`EMQ.<COMMAND>`) and Lua scripts. Both take the same keys and arguments.
 *
 * A script always runs this client's transitions. A native command runs the server's, so the module is used only when
 * it reports this client's revision, a generated digest of all transitions. `echomq serve` has no Lua to fall back to:
 * at any other revision it gets native commands, which legacy-calls.ts rewrites for the latest release.
 */

import type { OutdatedRelease, Reply } from "../../../core/engine/engine.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { REVISION } from "../../../protocol/revision.generated.ts";
import type { Verb } from "../../../protocol/verbs.generated.ts";
import type { RunCommand } from "../fence.ts";
import { SCRIPTS } from "../scripts.generated.ts";
import { type CallHead, nativeHead, scriptHead } from "./call.ts";
import { downgrade, RELEASED, UNSUPPORTED_REVISIONS } from "./legacy-calls.ts";
import type { LoadableScript, Operation, PendingContent } from "./pending-call.ts";

/** Whether an engine uses the module if it is loaded, requires it to be loaded, or ignores it. */
export type NativeMode = "auto" | "require" | "off";

/** Options of {@link NativeForm}. */
export interface NativeFormOptions {
  readonly mode: NativeMode;
  /** This client's protocol version. A module with another version is not used. */
  readonly wireVersion: string;
  readonly logger: Logger;
  /** Calls go to several servers, so one module of another revision keeps all of them on Lua. */
  readonly isCluster: boolean;
}

/** A release stands for its `echomq serve`, and `serve` for one of an unknown revision. */
type Target = "lua" | "module" | "serve" | OutdatedRelease;

interface Heads {
  readonly lua: CallHead;
  readonly native: CallHead;
  readonly script: LoadableScript;
}

const HEADS = Object.fromEntries(
  (Object.keys(SCRIPTS) as Verb[]).map((command) => [command, headsOf(command)]),
) as Readonly<Record<Verb, Heads>>;

/** The form in which one engine sends its operations. */
export class NativeForm {
  readonly #options: NativeFormOptions;
  #target: Target = "lua";
  #hasMetOtherModule = false;

  constructor(options: NativeFormOptions) {
    this.#options = options;
  }

  /** The release of the last server probed, if it is an earlier `echomq serve`. */
  get outdatedServer(): OutdatedRelease | undefined {
    return releaseOf(this.#target);
  }

  /** The call for an operation. Pass it through {@link adapt} before each send. */
  contentOf(operation: Operation): PendingContent {
    const { command, keys, args } = operation;
    return { head: this.#headOf(command), keys, args, script: HEADS[command].script, operation };
  }

  /** Returns `content` if it suits the current server, otherwise a replacement or the error to reject with. */
  adapt(content: PendingContent): PendingContent | EchoMQError {
    const { operation } = content;
    if (operation === undefined) return content;
    const sent = this.outdatedServer === undefined ? operation : downgrade(operation);
    if (sent === undefined) return unsupported(`the options of this ${operation.command} call`);
    const isSame =
      content.head === this.#headOf(sent.command) && content.keys === sent.keys && content.args === sent.args;
    return isSame ? content : { ...this.contentOf(sent), operation };
  }

  /** The server does not know a native command. Switches to Lua, or returns an error if the server has no Lua. */
  fallBack(command: Verb): EchoMQError | undefined {
    if (this.#target === "serve" || this.outdatedServer !== undefined) return unsupported(`the ${command} command`);
    this.#target = "lua";
    return undefined;
  }

  /**
   * Finds out what a server runs. Call it on every connect, because the server may have been replaced.
   *
   * @throws EchoMQError `unsuitable_server`, which is final, if the module is required and missing, or the server is
   *   an `echomq serve` that is too old. Any other error means that the server cannot reply now.
   */
  async probe(runCommand: RunCommand): Promise<void> {
    const target = this.#options.mode === "off" ? await serveTarget(runCommand) : await this.#nativeTarget(runCommand);
    const release = releaseOf(target);
    if (release !== undefined && release !== this.outdatedServer) {
      this.#options.logger.warn(
        `The server is echomq serve ${release} and lacks later fixes and features. Upgrade it.`,
        {
          code: "SERVER_OUTDATED",
        },
      );
    }
    this.#target = target === undefined || (this.#options.isCluster && this.#hasMetOtherModule) ? "lua" : target;
  }

  #headOf(command: Verb): CallHead {
    return this.#target === "lua" ? HEADS[command].lua : HEADS[command].native;
  }

  async #nativeTarget(runCommand: RunCommand): Promise<Target | undefined> {
    const { mode, wireVersion, logger } = this.#options;
    const [fence, revision] = await Promise.all([
      optional(runCommand(["EMQ.FENCE", "0", bytesOf(wireVersion)])),
      optional(runCommand(["EMQ.REVISION"])),
    ]);
    if (isEchoMQError(fence)) {
      if (mode === "auto") return undefined;
      throw new EchoMQError(
        "unsuitable_server",
        `The server has no native module that this client can use (${fence.message}). ` +
          'Load trafikey with this protocol version, or remove native: "require".',
      );
    }
    if (revision === REVISION) return "module";
    const serve = await serveTarget(runCommand);
    if (serve !== undefined || this.#hasMetOtherModule) return serve;
    this.#hasMetOtherModule = true;
    logger.warn(
      "The server's native module is from another EchoMQ release, so this client uses Lua scripts. " +
        "Load the module of this release to use native commands.",
      { code: "MODULE_MISMATCH", expected: REVISION, found: isEchoMQError(revision) ? revision.message : revision },
    );
    return undefined;
  }
}

function headsOf(command: Verb): Heads {
  const script = SCRIPTS[command];
  return { lua: scriptHead(script.sha, script.readonly), native: nativeHead(command), script };
}

/** Recognises an `echomq serve` that may not know this client's scripts. */
async function serveTarget(runCommand: RunCommand): Promise<Target | undefined> {
  const info = await optional(runCommand(["INFO", "server"]));
  if (typeof info !== "string" || !/^server_name:echomq$/m.test(info)) return undefined;
  const revision = await optional(runCommand(["EMQ.REVISION"]));
  if (isEchoMQError(revision, "refused") || UNSUPPORTED_REVISIONS.includes(revision)) {
    const message = `This client needs echomq serve ${RELEASED.version} or later. Upgrade the server.`;
    throw new EchoMQError("unsuitable_server", message);
  }
  if (revision === REVISION) return undefined;
  return revision === RELEASED.revision ? RELEASED.version : "serve";
}

function releaseOf(target: Target | undefined): OutdatedRelease | undefined {
  return target === "lua" || target === "module" || target === "serve" ? undefined : target;
}

/** Returns the reply, or the error if the command is not available to this client. */
async function optional(reply: Promise<Reply>): Promise<Reply | EchoMQError> {
  try {
    return await reply;
  } catch (error) {
    if (isEchoMQError(error) && ["permission", "fence", "refused"].includes(error.code)) return error;
    throw error;
  }
}

function unsupported(what: string): EchoMQError {
  return new EchoMQError("unsupported", `This release of echomq serve does not support ${what}. Upgrade the server.`);
}
