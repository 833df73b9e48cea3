/** A client's history database, and how it reaches the functions that have only an engine. */

import type { Engine } from "../../core/engine/engine.ts";
import { withMember } from "../../core/engine/engine-view.ts";
import type { EngineLease } from "../../core/support/engine-lease.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import type { HistoryTables } from "./history-tables.ts";

/** The option `history`, opened. It connects on first use. */
export interface History {
  readonly tables: HistoryTables;
  /** Whether the client's definition declares history. */
  readonly isDeclared: boolean;
  /** Without a database, every query throws `history_unavailable`. */
  readonly hasDatabase: boolean;
  /** Opens an empty store in memory, on which the usual readers can work. */
  scratch(engine: Engine): Engine;
  /** Rejects this client's open queries, and disconnects if it was the last user. It never waits for the database. */
  close(): Promise<void>;
}

const HISTORY = Symbol("history");

/** Returns a view of `engine` whose readers reach this history. */
export function withHistory(engine: Engine, history: History | undefined): Engine {
  return history === undefined ? engine : withMember(engine, HISTORY, history);
}

/** The history of a view from {@link withHistory}. */
export function historyOf(engine: Engine): History | undefined {
  return Reflect.get(engine, HISTORY) as History | undefined;
}

/** Like {@link historyOf}, for a call that cannot do without. */
export function requireHistory({ engine, queue }: QueuePlace): History {
  const history = historyOf(engine);
  if (history !== undefined) return history;
  throw noDatabase(queue);
}

/** Returns a lease whose release also closes the history. */
export function closingHistory(lease: EngineLease, history: History | undefined): EngineLease {
  if (history === undefined) return lease;
  return { engine: lease.engine, release: async () => void (await Promise.all([history.close(), lease.release()])) };
}

/** Replaces the option `history`. Options that are no object stay as they are, for the class to refuse. */
export function withOpened<Options>(options: Options, history: History | undefined): Omit<Options, "history"> {
  const isObject = typeof options === "object" && options !== null && !Array.isArray(options);
  return isObject ? { ...options, history } : options;
}

/** The error of a call that needs a queue's history, from a client that does not know where that is. */
export function noDatabase(queue: string): EchoMQError {
  const problem = `This client has no database for the history of queue ${quote(queue)}.`;
  return new EchoMQError("history_unavailable", `${problem} Set ECHOMQ_HISTORY or the option history.`);
}
