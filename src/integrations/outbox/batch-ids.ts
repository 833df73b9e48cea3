/**
 * Fixes the job IDs of a batch before any of it is sent, so that a row keeps its ID if a failover makes a relay send it
 * again. The IDs are a run in a reserved block, and the batch's token describes that run. The database stores the token
 * anyway, so the tables need no further column.
 *
 *     tttttttt-ttts-8sss-sszz-zpppRRRRRRRR   time, first suffix and size of the block, position in it, random
 *
 * The token is a version 8 UUID in form. Earlier releases open batches with random ones, whose rows get generated IDs.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { statusOf } from "../../core/engine/node-status.ts";
import { BLOCK_MS, BLOCK_WIDE, type IdBlock, reserveBlock } from "../../features/id/id-block.ts";
import { idFromParts } from "../../protocol/id.ts";
import { encodableMs, SEQUENCES } from "../../protocol/id-generator.ts";
import { ID_COUNTERS_KEY } from "../../protocol/key-names.ts";
import { BATCH_ROWS_MAX } from "./store.ts";

const TOKEN = /^(\w{8})-(\w{3})(\w)-8(\w{3})-(\w{2})(\w{2})-(\w)(\w{3})\w{8}$/;

/** How far ahead of the server's clock IDs may stay to keep increasing, in ms. */
const LEAD_MS_MAX = 600_000;

/** Returns the job ID at each position of a batch; `undefined` if its token holds none. */
export function idsOfBatch(token: string): ((position: number) => string) | undefined {
  const digits = TOKEN.exec(token)?.slice(1).join("");
  if (digits === undefined) return undefined;
  const field = (from: number, to: number): number => Number.parseInt(digits.slice(from, to), 16);
  const [ms, suffix, size, start] = [field(0, 11), field(11, 17), field(17, 20), field(20, 23)];
  return (position) =>
    idFromParts("JOB", {
      ms: ms + Math.floor((start + position) / size),
      node: Math.floor(suffix / SEQUENCES),
      sequence: (suffix % SEQUENCES) + ((start + position) % size),
    });
}

/** Creates the tokens of one relay. Their IDs increase. */
export class BatchTokens {
  readonly #engine: Engine;
  readonly #stopWatching: () => void;
  #block: IdBlock | undefined;
  #isStale = false;
  /** The time and the position in the block of the next unused ID. */
  #nextMs = 0;
  #position = 0;
  #latest:
    | { readonly token: string; readonly ms: number; readonly position: number; readonly size: number }
    | undefined;

  constructor(engine: Engine) {
    this.#engine = engine;
    // A restart or failover may have reset the counter, which then hands out this block again.
    this.#stopWatching = statusOf(engine, ID_COUNTERS_KEY).onState(() => this.replaceBlock());
  }

  /** Returns a token with IDs for a full batch. Throws the engine's errors. */
  async next(): Promise<string> {
    const { node, first, last, offsetMs } = await this.#currentBlock();
    const { ports } = this.#engine;
    const nowMs = Math.floor(encodableMs(ports.clock.now() + offsetMs));
    if (nowMs > this.#nextMs || nowMs < this.#nextMs - LEAD_MS_MAX) [this.#nextMs, this.#position] = [nowMs, 0];
    const size = last - first + 1;
    const fields = [hex(this.#nextMs, 11), hex(node * SEQUENCES + first, 6), hex(size, 3), hex(this.#position, 3)];
    const digits = fields.join("") + hex(Math.floor(ports.random() * 2 ** 32), 8);
    const token = digits.replace(/^(.{8})(.{4})(.{3})(.{4})/, "$1-$2-8$3-$4-");
    this.#latest = { token, ms: this.#nextMs, position: this.#position, size };
    this.noteRows(token, BATCH_ROWS_MAX);
    return token;
  }

  /** Takes back the IDs that the latest token does not need, or small batches would run ahead of the clock. */
  noteRows(token: string, count: number): void {
    if (token !== this.#latest?.token) return;
    const { ms, position, size } = this.#latest;
    this.#nextMs = ms + Math.floor((position + count) / size);
    this.#position = (position + count) % size;
  }

  /** Makes the next token use a new block. */
  replaceBlock(): void {
    this.#isStale = true;
  }

  close(): void {
    this.#stopWatching();
  }

  async #currentBlock(): Promise<IdBlock> {
    const old = this.#block;
    const ageMs = this.#engine.ports.clock.now() - (old?.reservedAt ?? 0);
    if (old !== undefined && !this.#isStale && ageMs >= 0 && ageMs < BLOCK_MS) return old;
    try {
      this.#block = await reserveBlock(this.#engine, BLOCK_WIDE);
    } catch (error) {
      // In a cluster, the counter's shard may be down while those of the queues are healthy.
      if (old === undefined) throw error;
      this.#block = { ...old, reservedAt: this.#engine.ports.clock.now() };
    }
    this.#latest = undefined;
    [this.#isStale, this.#nextMs, this.#position] = [false, this.#nextMs + 1, 0];
    return this.#block;
  }
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}
