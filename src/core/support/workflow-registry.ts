/**
 * The workflows that the definitions of this process declare, for which a folder reserves heap before they start.
 *
 * A stored job does not say that it is a workflow, and a mark would make every waiting job on a server larger.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { processWide } from "../../protocol/package-copies.ts";

/** Beyond this, a folder recognises a workflow only once one of its name has started. */
const WORKFLOWS_MAX = 10_000;

/** Each entry is a queue's base key followed by a job name. Only {@link registerWorkflow} writes it, and only adds. */
export function registeredWorkflows(): Set<Bytes> {
  return processWide("workflows", () => new Set());
}

/** Records that the jobs of this name are workflows, in the queue with the base key `base`. */
export function registerWorkflow(base: Bytes, name: Bytes): void {
  const workflows = registeredWorkflows();
  if (workflows.size < WORKFLOWS_MAX) workflows.add(base + name);
}
