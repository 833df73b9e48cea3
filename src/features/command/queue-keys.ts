/** Builds the keys and channel names of one queue. */

import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { assertValidId } from "../../protocol/id.ts";
import { assertValidQueue, baseKey } from "../../protocol/key.ts";

/** The precomputed keys of a queue. */
export class QueueKeys {
  /** The name as the caller wrote it. */
  readonly queue: string;
  readonly base: Bytes;
  readonly pending: Bytes;
  readonly active: Bytes;
  readonly schedule: Bytes;
  /** The jobs that wait for their children. */
  readonly awaiting: Bytes;
  /** The workflows that wait for matching code. */
  readonly blocked: Bytes;
  readonly dead: Bytes;
  readonly meta: Bytes;
  readonly wake: Bytes;
  /** The channel that announces when awaited jobs finish. */
  readonly results: Bytes;
  /** The event channel. The `listeners` key exists while it has subscribers. */
  readonly events: Bytes;
  readonly listeners: Bytes;
  /** The worker registry. */
  readonly workers: Bytes;
  /** The channel for job cancellations and worker pauses. */
  readonly control: Bytes;

  /** Throws `invalid_queue` for a brace or NUL. The protocol allows an empty name. */
  constructor(queue: string) {
    assertValidQueue(queue);
    const base = baseKey(bytesOf(queue));
    this.queue = queue;
    this.base = base;
    this.pending = `${base}pending`;
    this.active = `${base}active`;
    this.schedule = `${base}schedule`;
    this.awaiting = `${base}awaiting`;
    this.blocked = `${base}blocked`;
    this.dead = `${base}dead`;
    this.meta = `${base}meta`;
    this.wake = `${base}wake`;
    this.results = `${base}results`;
    this.events = `${base}events`;
    this.listeners = `${base}listeners`;
    this.workers = `${base}workers`;
    this.control = `${base}control`;
  }

  /** Returns the key of a job hash. Throws `invalid_id` for a malformed ID; accepts any namespace. */
  row(id: string): Bytes {
    return `${this.base}job:${assertValidId(id)}`;
  }
}
