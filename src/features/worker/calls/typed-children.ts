/** Checks a handler's children against the same map of queues as a `FlowProducer`. */

import type { FlowData, FlowJob } from "../../flow/add/flow-literal.ts";
import type { ResultOf } from "../../job/result-types.ts";
import type { Children, WaitOptions } from "./children.ts";

/** {@link Children} whose new jobs and their results are typed by a map of queue names to job maps. */
export interface TypedChildren<Queues> extends Omit<Children, "add" | "run"> {
  /** See {@link Children.add}. */
  add(children: Readonly<Record<string, FlowJob<Queues>>>): Promise<void>;
  /** See {@link Children.run}. */
  run<const Jobs extends Readonly<Record<string, FlowJob<Queues>>>>(
    children: Jobs,
    options?: WaitOptions,
  ): Promise<{
    readonly [Key in keyof Jobs]: ResultOf<FlowData<Queues, Jobs[Key]["queueName"], Jobs[Key]["name"]>> | undefined;
  }>;
}

/**
 * Returns `children` itself, with types. Nothing is validated at run time.
 *
 * @example
 * const { pages } = await typedChildren<Queues>(context.children).run({
 *   pages: { name: "count", queueName: "files", data: { path } },
 * });
 */
export function typedChildren<Queues>(children: Children): TypedChildren<Queues> {
  return children as TypedChildren<Queues>;
}
