/**
 * The engine of a tool that has found its folder free, and keeps it only until an application asks for it.
 *
 * The tool attaches to the store in its own process. Handing the folder over is then an ordinary restart of the owner,
 * after which subscriptions and waits continue with the application.
 */

import stream from "node:stream";
import type { Engine } from "../../core/engine/engine.ts";
import { COMMAND_TIMEOUT_MS_DEFAULT } from "../../core/support/defaults.ts";
import { sleep } from "../../core/support/sleep.ts";
import { LOOK_MS } from "../../runtime/platform/attach/socket-file.ts";
import { ToolSession } from "../../runtime/platform/attach/tool-session.ts";
import { openFileEngine } from "../../runtime/platform/node-file-engine.ts";
import { readOwner } from "../../storage/embedded/journal/folder-lock.ts";
import { hasStore } from "../../storage/embedded/journal/folder-name.ts";
import { AttachedEngine } from "./attached-engine.ts";
import { findOwner, type OwnerLink, type Tool } from "./owner-search.ts";

/** How long a guest that has been asked to leave waits for a moment without calls in progress. */
const BUSY_MS_MAX = 2000;

/** The store that a guest has open. */
interface Stay {
  readonly store: Engine;
  /** Resolves when an application asks for the folder. */
  readonly wanted: Promise<void>;
}

export class GuestEngine extends AttachedEngine {
  readonly #tool: Tool;
  /** Resolves to the open store, if any, once it is neither being opened nor closed. */
  #stay: Promise<Stay | undefined>;

  private constructor(tool: Tool, stay: Stay) {
    super(tool, linkTo(stay.store, tool));
    this.#tool = tool;
    this.#stay = Promise.resolve(stay);
    void this.#giveWay();
  }

  /** @throws the errors of opening a folder. */
  static async open(tool: Tool): Promise<GuestEngine> {
    return new GuestEngine(tool, await enter(tool));
  }

  override async close(): Promise<void> {
    await super.close();
    await (await this.#stay)?.store.close();
  }

  async #giveWay(): Promise<void> {
    const { folder, ports, isWaiting } = this.#tool;
    for (let stay = await this.#stay; stay !== undefined; stay = isWaiting ? await this.#comeBack() : undefined) {
      await stay.wanted;
      // A call that is cut off would leave its command in doubt, and one that has just started has not made its call.
      let looksLeft = BUSY_MS_MAX / LOOK_MS;
      do await sleep(ports.clock, LOOK_MS, { background: true });
      while (this.hasCalls && --looksLeft > 0);
      if (this.state === "closed") return;
      this.disconnect(`Handed ${folder} over to an application`);
      const report = (error: unknown): undefined => void ports.logger.error(`Could not close ${folder}`, { error });
      this.#stay = stay.store.close().then(() => undefined, report);
      await this.#stay;
    }
  }

  /** An application can run the awaited job and end before the tool has attached. The outcome is then in the folder. */
  async #comeBack(): Promise<Stay | undefined> {
    const tool = this.#tool;
    for (let freeMs = 0; this.state !== "closed"; await sleep(tool.ports.clock, LOOK_MS, { background: true })) {
      freeMs = this.state === "down" && findOwner(tool) === undefined ? freeMs + LOOK_MS : 0;
      if (freeMs <= COMMAND_TIMEOUT_MS_DEFAULT || !hasStore(tool.layer, tool.folder)) continue;
      // If another process is faster, the tool attaches to that one.
      this.#stay = enter(tool).catch(() => undefined);
      if ((await this.#stay) !== undefined) return await this.#stay;
      freeMs = 0;
    }
    return undefined;
  }
}

async function enter({ ports, folder, fsync = "everysec", command }: Tool): Promise<Stay> {
  let onWanted = (): void => {};
  const wanted = new Promise<void>((resolve) => {
    onWanted = resolve;
  });
  return { wanted, store: await openFileEngine({ ports, folder, fsync, command, onWanted }) };
}

/** Needs no socket, so it also works on a file system that has none. */
function linkTo(store: Engine, { layer, folder }: Tool): OwnerLink | undefined {
  const owner = readOwner(layer, folder);
  if (owner === undefined) return undefined;
  const [socket, ownerSide] = stream.duplexPair();
  socket.on("close", () => ownerSide.destroy());
  ownerSide.on("close", () => socket.destroy());
  const session = new ToolSession(store, layer, ownerSide);
  store.onState(() => session.end());
  return { owner, socket };
}
