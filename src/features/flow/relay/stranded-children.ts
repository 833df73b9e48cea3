/**
 * Finds the children whose outcome will never reach their parent, and delivers one in their place.
 *
 * A job is deleted and its signal written atomically, and a signal is removed only after delivery. Reading the job,
 * then the signal list, then the parent therefore never misses an outcome in transit. A child that is still being added
 * looks missing too, so callers must allow for that.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { FLOW_JOBS_MAX } from "../../../core/support/defaults.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import { reportOf } from "../../../transition/store/facts.ts";
import { signalListKey } from "../../../transition/store/keys.ts";
import { bytesReply, listOf } from "../../command/command-reply.ts";
import { type JobPlace, readEach, readFields } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { readMarks } from "../../job/job-marks.ts";
import { Flows, POLICY_WORDS } from "../commands/flow-commands.ts";
import { editFlow } from "../commands/flow-steps.ts";
import { readFirstChildren } from "../read/child-pages.ts";
import { type Child, openChildren, placeOf, rereadChildren } from "../read/flow-children.ts";
import { readParents, waitsFor } from "../read/flow-parents.ts";
import { flushSignals, settleSignals } from "./flow-delivery.ts";
import { outboxEntry } from "./outbox-entry.ts";

/** An unfinished child that its parent waits for in vain. */
export interface StrandedChild {
  readonly child: Child;
  /** `missing`: it exists nowhere. `dead`, `completed`: its outcome was lost. `cycle`: it waits for the parent. */
  readonly reason: "missing" | "dead" | "completed" | "cycle";
}

/** The error recorded for a child that would wait for its own parent. */
export const CYCLE_ERROR = "dependency cycle: the child job waits for its parent";

const MISSING_ERROR = "the child job does not exist";

/** With a longer signal list, a relay is behind, and nothing in that queue counts as stranded. */
const OUTBOX_READ_MAX = 1000;

/** Returns a parent's stranded children, and how many children it has. Reads up to `most` unfinished ones. */
export async function findStranded(
  engine: Engine,
  parent: JobPlace,
  most = Number.POSITIVE_INFINITY,
): Promise<{ readonly stranded: StrandedChild[]; readonly childCount: number }> {
  if ((await openChildren(engine, parent.queueName, parent.id)) === 0) return { stranded: [], childCount: 0 };
  const { children: open, total: childCount } = await readFirstChildren(engine, parent, { open: most });
  const suspects = (await readEach(open, (child) => suspicionOf(engine, parent, child))).flat();
  if (suspects.length === 0) return { stranded: [], childCount };
  const inTransit = new Map<string, ReadonlySet<string> | undefined>();
  for (const { child } of suspects) {
    if (!inTransit.has(child.queueName))
      inTransit.set(child.queueName, await signalled(engine, child.queueName, parent));
  }
  const current = await rereadChildren(
    engine,
    parent,
    suspects.map(({ child }) => child.id),
  );
  const stillOpen = new Map(current.filter(({ state }) => state === "open").map((child) => [child.id, child]));
  const stranded = await readEach(suspects, async ({ child, reason }) => {
    const now = stillOpen.get(child.id);
    if (now === undefined || inTransit.get(child.queueName)?.has(child.id) !== false) return [];
    // It may have been stored or retried meanwhile.
    return (await suspicionOf(engine, parent, now)).filter((again) => again.reason === reason);
  });
  return { stranded: stranded.flat(), childCount };
}

/**
 * Whether nobody can store a waiting job's missing children any more, because the job that was adding them is gone. A
 * dead one does not count, since its retry stores them, unless it was cancelled: bulk retries then skip it.
 */
export async function isAbandoned(engine: Engine, job: JobPlace): Promise<boolean> {
  let place = job;
  for (let depth = 0; depth < FLOW_JOBS_MAX; depth++) {
    const { state, attempts, userReason } = await readMarks(engine, place, "attempts");
    const isCancelledAdder = state === "dead" && attempts !== "0" && userReason !== undefined;
    if (state === undefined || isCancelledAdder) return depth > 0;
    const [parent, other] = await readParents(engine, place.queueName, place.id);
    if (attempts !== "0" || parent === undefined || other !== undefined) return false;
    place = parent;
  }
  return false;
}

/** Describes stranded children for an operator. */
export function describeStranded(stranded: readonly StrandedChild[]): string {
  const [first] = stranded;
  if (first === undefined) return "";
  const { id, queueName } = placeOf(first.child);
  const why = {
    missing: "does not exist",
    dead: "is dead",
    completed: "has completed",
    cycle: "waits for it in turn",
  }[first.reason];
  const more = stranded.length === 1 ? "" : ` (and ${stranded.length - 1} more)`;
  return `waits for job ${id} of queue ${queueName}, which ${why}${more}`;
}

/**
 * Delivers the lost outcome of each child. A missing one fails under its policy, unless the parent's handler added it:
 * then the handler reruns and adds it again. That excludes the IDs in `stored`, which the caller has seen to exist.
 */
export async function resolveStranded(
  engine: Engine,
  parent: JobPlace,
  stranded: readonly StrandedChild[],
  stored: ReadonlySet<string> = new Set(),
): Promise<void> {
  if (stranded.length === 0) return;
  const flows = new Flows(engine);
  const [attempts] = await readFields(engine, parent, "attempts");
  const isAddedAgain = ({ child, reason }: StrandedChild) =>
    reason === "missing" && child.key !== undefined && attempts !== "0" && !stored.has(child.id);
  await readEach(stranded, async (each) => {
    const { child, reason } = each;
    if (isAddedAgain(each)) return;
    const fields = ["result", "last_error", "death_cause", "finished_at"];
    const [result = child.id, lastError = "", death = "", at = ""] = await readFields(
      engine,
      placeOf(child),
      ...fields,
    );
    const link = { parent: parent.id, child: child.id };
    const error =
      reason === "dead" ? reportOf(lastError, death, at) : bytesOf(reason === "cycle" ? CYCLE_ERROR : MISSING_ERROR);
    if (reason === "completed") await flows.deliver(parent.queueName, { ...link, result });
    else await flows.fail(parent.queueName, { ...link, policy: "fp", error });
  });
  if (stranded.some(isAddedAgain)) await editFlow(engine, parent.queueName, ["resume", parent.id]);
  await flushSignals(engine, parent.queueName);
}

/** Fails those of `children` that an interrupted add never stored, so that a parent that is ending does not wait. */
export async function failMissing(engine: Engine, parent: JobPlace, children: readonly Child[]): Promise<void> {
  const ids = new Set(children.map(({ id }) => id));
  const flows = new Flows(engine);
  const { stranded } = await findStranded(engine, parent);
  await readEach(
    stranded.filter(({ child, reason }) => reason === "missing" && ids.has(child.id)),
    ({ child }) =>
      flows.fail(parent.queueName, { parent: parent.id, child: child.id, policy: "fp", error: MISSING_ERROR }),
  );
}

/**
 * Like {@link failMissing}, for the child of one `step.call`. It reads none of the parent's other children.
 *
 * A run registers a child in its parent before it stores the child. If it crashes or loses its lease in between, the
 * next run normally stores it. If that run cancels or discards the call instead, the parent would count an unfinished
 * child forever, and a later `children.run` would never return.
 */
export async function failIfNeverStored(engine: Engine, parent: JobPlace, child: Child): Promise<void> {
  const isOpen = async () => (await rereadChildren(engine, parent, [child.id]))[0]?.state === "open";
  const [state] = await readFields(engine, placeOf(child), "state");
  if (state !== undefined || !(await isOpen())) return;
  // It may have ended and been deleted, with its outcome still on the way.
  await settleSignals(engine, child.queueName);
  if (await isOpen()) await failCalledChild(engine, parent, child.id);
}

/** Records in the parent that the child of a `step.call` does not exist. It touches only the parent's queue. */
export async function failCalledChild(engine: Engine, parent: JobPlace, childId: string): Promise<void> {
  const signal = { parent: parent.id, child: childId, policy: POLICY_WORDS.ignore, error: MISSING_ERROR };
  await new Flows(engine).fail(parent.queueName, signal);
}

async function suspicionOf(engine: Engine, parent: JobPlace, child: Child): Promise<StrandedChild[]> {
  const place = placeOf(child);
  const [state = "missing"] = await readFields(engine, place, "state");
  if (state === "missing" || state === "completed" || (state === "dead" && !child.isAwaitedWhenDead)) {
    return [{ child, reason: state }];
  }
  // Only a substitute can close a cycle.
  const mayCycle = state === "awaiting_children" && child.substituteId !== undefined;
  return mayCycle && (await waitsFor(engine, place, parent)) ? [{ child, reason: "cycle" }] : [];
}

/** The children of a parent that have a signal in a queue's signal list; `undefined` if it is too long to read. */
async function signalled(engine: Engine, queue: string, parent: JobPlace): Promise<Set<string> | undefined> {
  const outbox = signalListKey(new QueueKeys(queue).base);
  const entries = listOf(await engine.command(["LRANGE", outbox, "0", String(OUTBOX_READ_MAX)]));
  if (entries.length > OUTBOX_READ_MAX) return undefined;
  const signals = entries.map((entry) => outboxEntry(bytesReply(entry)));
  return new Set(signals.flatMap((signal) => (signal?.parent === parent.id ? [signal.child] : [])));
}
