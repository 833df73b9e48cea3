/** Lets a running parent change its records of its children, with the `relist` step of `FEDIT`. */

import type { Engine } from "../../../core/engine/engine.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { FORGOTTEN_CHILD } from "../../../protocol/shared-values.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { stampedKey } from "../read/child-stamp.ts";
import type { Child } from "../read/flow-children.ts";
import { POLICY_WORDS } from "./flow-commands.ts";
import { type FlowStep, groupsOfSteps, sendSteps } from "./flow-steps.ts";

/** A job, and the fencing token of its run. */
export interface RunningParent extends JobPlace {
  readonly token: number;
}

/** A child as its parent should list it. Without `outcome`, what is recorded of its end stays. */
export interface Relisting {
  readonly child: Child;
  /** `deleted` erases the whole record. */
  readonly outcome?: "open" | "ignored" | "deleted";
}

/** @throws EchoMQError `lease_lost`. */
export async function relistChildren(
  engine: Engine,
  { id, queueName, token }: RunningParent,
  changes: readonly Relisting[],
): Promise<void> {
  const stepOf = ({ child, outcome }: Relisting): FlowStep => {
    const entry = [
      child.state === "forgotten" ? FORGOTTEN_CHILD : POLICY_WORDS[child.policy],
      child.queueName === queueName ? "" : bytesOf(child.queueName),
      child.substituteId ?? "",
      stampedKey(bytesOf(child.key ?? ""), child.stamp),
    ];
    const record = outcome === "deleted" ? ["", ""] : [entry.join("\0"), outcome ?? ""];
    return ["relist", id, child.id, String(token), ...record, bytesOf(child.error ?? "")];
  };
  for (const steps of groupsOfSteps(changes.map(stepOf), (step) => step)) {
    if ((await sendSteps(engine, { command: "FEDIT", queue: queueName }, steps)).includes(0))
      throw new EchoMQError("lease_lost", `Job ${id} has lost its lease, so it cannot change its children`);
  }
}
