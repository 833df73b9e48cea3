/** Retries the children that a manual retry of their parent has left dead. */

import type { Engine } from "../../core/engine/engine.ts";
import { Jobs } from "../command/job-commands.ts";
import { flushFinished } from "./finished-children.ts";
import { type Child, placeOf, rereadChildren } from "./flow-children.ts";
import { retryJob } from "./flow-retry.ts";
import { type JobPlace, readEach } from "./job-place.ts";

/** Retries those that the parent still counts as unfinished. One that has died since must report that instead. */
export async function retryDeadChildren(engine: Engine, parent: JobPlace, children: readonly Child[]): Promise<void> {
  const open = children.filter(({ state }) => state === "open");
  const states = await flushFinished(engine, new Jobs(engine), open.map(placeOf), "dead");
  const ids = open.filter((child) => states.get(placeOf(child).id) === "dead").map(({ id }) => id);
  await readEach(
    (await rereadChildren(engine, parent, ids)).filter(({ state }) => state === "open"),
    (child) => retryJob(engine, placeOf(child), { state: "dead", skipFailedChildren: false }),
  );
}
