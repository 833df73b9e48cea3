/** Calls on workflows that wait for a message or are blocked. BullMQ has none of them. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { everyCall, everyJob, leaves, shows } from "../checks.mjs";
import { RESULT, workflows } from "../given.mjs";
import { JOB, QUEUE } from "../scene.mjs";

const USUAL = { of: "workflows", sizes: [50, 500], calls: 50 };

async function approval(_, { step }) {
  await step.run("quote", () => 30);
  const message = await step.wait("approve");
  await step.reply("approved", message, RESULT);
}

const fail = () => Promise.reject(new Error("The carrier is down"));

async function stopped(scene, handler, state) {
  await (await workflows(scene, handler, state)).close();
}

/** A handler that dies at its second step. */
function shipping({ library }) {
  return async (_, { step }) => {
    await step.run("quote", () => 30);
    await step.run("ship", () => {
      throw new library.UnrecoverableError("No such address");
    });
  };
}

const awaitingApproval = (scene) => stopped(scene, approval);

const blockedAtStep = (scene) => stopped(scene, (_, { step }) => step.run("ship", fail));

function blockedAtUndo(scene) {
  return stopped(scene, async (_, { step }) => {
    await step.run("charge", () => 30, { undo: fail });
    throw new scene.library.UnrecoverableError("No such address");
  });
}

export const WORKFLOW_ROWS = {
  getSteps: {
    ...USUAL,
    given: awaitingApproval,
    echomq: ({ queue, ids }, at) => queue.getSteps(ids[at]),
    cli: ({ ids }, at) => ["steps", QUEUE, ids[at]],
    check: shows("quote"),
  },
  send: {
    ...USUAL,
    given: awaitingApproval,
    echomq: ({ queue, ids }, at) => queue.send(ids[at], "approve", true),
    cli: ({ ids }, at) => ["send", QUEUE, ids[at], "approve", "true"],
    http: ({ ids }, at) => [`/jobs/${ids[at]}/messages`, { name: "approve", data: true }],
    python: ({ ids }, at) => ["send", [ids[at], "approve", true]],
    check: leaves("pending", everyCall),
  },
  ask: {
    ...USUAL,
    given: (scene) => workflows(scene, approval),
    echomq: ({ queue, ids }, at) => queue.ask(ids[at], "approve", true),
    cli: ({ ids }, at) => ["ask", QUEUE, ids[at], "approve", "true"],
    http: ({ ids }, at) => [`/jobs/${ids[at]}/ask`, { name: "approve", data: true }],
    check: shows(RESULT),
  },
  sendToJobs: {
    ...USUAL,
    isPerItem: true,
    given: awaitingApproval,
    echomq: ({ queue }) => queue.sendToJobs({ name: JOB }, "approve", true, { key: "all" }),
    check: leaves("pending", everyJob),
  },
  getBlockedCount: {
    ...USUAL,
    calls: 20,
    given: blockedAtStep,
    echomq: ({ queue }) => queue.getBlockedCount(),
    check: shows(everyJob),
  },
  getBlockedCounts: {
    ...USUAL,
    calls: 20,
    given: blockedAtStep,
    echomq: ({ queue }) => queue.getBlockedCounts(),
    check: shows(everyJob),
  },
  "retryJobs-fromStep": {
    ...USUAL,
    isPerItem: true,
    given: (scene) => stopped(scene, shipping(scene), "dead"),
    echomq: ({ queue }) => queue.retryJobs({}, { fromStep: "quote" }),
    cli: () => ["retry", QUEUE, "--all", "--from-step", "quote"],
    check: leaves("pending", everyJob),
  },
  checkReplay: {
    ...USUAL,
    isPerItem: true,
    async given(scene) {
      await awaitingApproval(scene);
      writeFileSync(join(scene.folder, "approval.mjs"), `export default ${approval.toString()}`);
    },
    echomq: ({ library, queue }) => library.checkReplay(queue, approval),
    cli: () => ["check-replay", QUEUE, "approval.mjs"],
    check: shows(everyJob),
  },
  completeStep: {
    ...USUAL,
    given: blockedAtStep,
    echomq: ({ queue, ids }, at) => queue.completeStep(ids[at], "ship", 1),
    cli: ({ ids }, at) => ["complete-step", QUEUE, ids[at], "ship", "1"],
    check: leaves("pending", everyCall),
  },
  completeUndo: {
    ...USUAL,
    given: blockedAtUndo,
    echomq: ({ queue, ids }, at) => queue.completeUndo(ids[at], "charge"),
    cli: ({ ids }, at) => ["complete-undo", QUEUE, ids[at], "charge"],
    check: leaves("pending", everyCall),
  },
};
