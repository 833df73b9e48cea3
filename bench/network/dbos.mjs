/** The scenarios on DBOS. Workflows run in the process that starts them, which is faster than through its queues. */

import { setTimeout as pause } from "node:timers/promises";
import { DBOS } from "@dbos-inc/dbos-sdk";
import { APPROVAL_MS } from "../steps/whole-workflows.mjs";
import { CHILD_MS, CHILDREN, STEPS } from "./scenarios.mjs";

const emptyStep = (name) => DBOS.runStep(async () => {}, { name });
const approval = () => DBOS.recv("approve", APPROVAL_MS / 1000);
const approve = ({ workflowID }) => DBOS.send(workflowID, {}, "approve");
const register = (name, body) => DBOS.registerWorkflow(body, { name: `network-${name}` });

/** Call this before DBOS is launched. */
export function registerScenarios() {
  let onResumed;
  const child = register("child", () => pause(CHILD_MS));
  const order = register("order", async () => {
    await emptyStep("charge");
    if (!(await approval())) throw new Error("not approved");
    await emptyStep("ship");
    return "shipped";
  });
  const steps = register("steps", async () => {
    for (let at = 0; at < STEPS; at++) await emptyStep(`step ${at}`);
  });
  const call = register("call", () => child());
  // This takes fewer round trips than reading each child's result, or than starting the children one at a time.
  const children = register("children", async () => {
    const handles = await Promise.all(Array.from({ length: CHILDREN }, () => DBOS.startWorkflow(child)()));
    await DBOS.waitAll(handles, { pollingIntervalMs: 1 });
  });
  const message = register("message", async () => {
    await emptyStep("charge");
    await approval();
    onResumed();
  });
  return {
    order: () => async () => {
      const handle = await DBOS.startWorkflow(order)();
      await approve(handle);
      await handle.getResult();
    },
    steps: () => steps,
    call: () => call,
    children: () => children,
    async message() {
      const handle = await DBOS.startWorkflow(message)();
      return () => Promise.all([new Promise((resolve) => (onResumed = resolve)), approve(handle)]);
    },
  };
}
