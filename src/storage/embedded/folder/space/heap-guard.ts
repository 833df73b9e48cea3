/**
 * Takes back the calls that a folder's heap cannot hold, although a full server would accept them.
 *
 * Workflows grow when they start, and any job grows when it fails. On a server, that only exceeds `maxmemory`. Here it
 * would end the process, and again after each restart. The guard judges a call after it has run, by what it has added,
 * so a call that frees memory always passes.
 */

import { HEAP_FULL, HEAP_RESERVED } from "../../../../core/engine/rejection.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { VERBS, type Verb } from "../../../../protocol/verbs.generated.ts";
import { isPresence, PRESENCE_WIDTH } from "../../../../transition/logic/claim/presence.ts";
import { widthOf } from "../../../../transition/logic/turn/settlement-syntax.ts";
import { TURN_ARG, TURN_RUN } from "../../../../transition/positions.generated.ts";
import {
  TURN_LETTER_DELAY,
  TURN_LETTER_DELAY_ASKED,
  TURN_LETTER_DELAY_UNTIL,
  TURN_LETTER_FAIL,
  TURN_LETTER_KILL,
  TURN_LETTER_MISMATCH,
} from "../../../../transition/spec-names.generated.ts";
import { jobKey } from "../../../../transition/store/keys.ts";
import { CommandError } from "../../store/command-error.ts";
import type { Keyspace } from "../../store/keyspace.ts";
import type { Reserve } from "./disk-space.ts";
import { isCancelled, isFromRunningJob, RESERVES } from "./folder-limit.ts";
import type { MemoryLimit } from "./memory-limit.ts";

/** A protocol command that has run. */
interface Call {
  readonly keys: readonly Bytes[];
  readonly args: readonly Bytes[];
}

/** Besides `TURN`, the commands that fail or delay a job. Their first argument is its ID. */
const FAILING: ReadonlySet<Verb> = new Set(["NACK", "RETRY", "DELAY"]);

/** The runs of `TURN` that do so. Claims and completions are not among them, because they lead to room. */
const FAILING_RUNS: ReadonlySet<Bytes> = new Set([
  TURN_LETTER_FAIL,
  TURN_LETTER_MISMATCH,
  TURN_LETTER_KILL,
  TURN_LETTER_DELAY,
  TURN_LETTER_DELAY_ASKED,
  TURN_LETTER_DELAY_UNTIL,
]);

export class HeapGuard {
  readonly #heap: MemoryLimit;
  readonly #keyspace: Keyspace;
  #heapBytesBefore = 0;
  #workflowsBefore = 0;

  constructor(heap: MemoryLimit, keyspace: Keyspace) {
    this.#heap = heap;
    this.#keyspace = keyspace;
  }

  /** Call before a transition runs. */
  begin(): void {
    this.#heapBytesBefore = this.#keyspace.heapBytes;
    this.#workflowsBefore = this.#keyspace.unstartedWorkflows;
  }

  /** @throws CommandError if the transition that has run since {@link begin} must be rolled back. */
  assertFits(command: Verb, call: Call, reserve: Reserve | undefined): void {
    if (this.#keyspace.heapBytes <= this.#heapBytesBefore) return;
    const heap = this.#heap;
    if (heap.isAboveCeiling("work")) {
      if (reserve === RESERVES.work || reserve === RESERVES.smallWork) throw new CommandError(HEAP_FULL);
      if (heap.isAboveCeiling("failures") && this.#failsJob(command, call)) throw new CommandError(HEAP_FULL);
    }
    // A stored backlog can have reserved more than the limit, so its running jobs could never add a workflow.
    const addsWorkflows = this.#keyspace.unstartedWorkflows > this.#workflowsBefore && VERBS[command].grows;
    if (addsWorkflows && !isFromRunningJob(command, call.args) && heap.usedBytes + heap.reservedBytes > heap.maxBytes)
      throw new CommandError(HEAP_RESERVED);
  }

  /** A cancelled job does not count, because cancelling is how an operator makes room. */
  #failsJob(command: Verb, { keys, args }: Call): boolean {
    const ids = command === "TURN" ? failedIdsOf(args) : args.slice(0, FAILING.has(command) ? 1 : 0);
    const base = keys.find((key) => key.endsWith("}:")) ?? "";
    return ids.some((id) => !isCancelled(this.#keyspace, jobKey(base, id)));
  }
}

/** The jobs that a valid `TURN` fails or delays. */
function failedIdsOf(args: readonly Bytes[]): Bytes[] {
  const ids: Bytes[] = [];
  let at: number = TURN_ARG.rest;
  if (isPresence(args[at] ?? "")) at += PRESENCE_WIDTH;
  for (let op = args[at]; op !== undefined; op = args[at]) {
    const first = at + TURN_RUN.values;
    at = first + Number(args[at + TURN_RUN.count]) * widthOf(op);
    if (FAILING_RUNS.has(op)) for (let row = first; row < at; row += widthOf(op)) ids.push(args[row] ?? "");
  }
  return ids;
}
