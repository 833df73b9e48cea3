/** DBOS, with workflows called directly, which is faster than through its queues. */

import { setTimeout as pause } from "node:timers/promises";
import { DBOS } from "@dbos-inc/dbos-sdk";
import { AGENT_STEPS, APPROVAL_MS, WholeWorkflows } from "../whole-workflows.mjs";
import { stepsPerSecond } from "../workload.mjs";

const runStep = (name, work) => DBOS.runStep(work, { name });

/** The workflows of whole-workflows.mjs, without undos or lanes. */
function registerShop(work) {
  const order = async ({ serial }) => {
    await runStep("reserve", () => work.act(serial));
    await runStep("charge", () => work.charge(serial));
    if (!(await DBOS.recv("approve", APPROVAL_MS / 1000))) throw new Error("not approved");
    await runStep("ship", () => work.act(serial));
    return await runStep("notify", () => work.act(serial));
  };
  const agent = async () => {
    for (let turn = 0; turn < AGENT_STEPS; turn++) await runStep(`turn ${turn}`, () => work.think(turn));
  };
  const workflows = {
    order: DBOS.registerWorkflow(order, { name: "order" }),
    agent: DBOS.registerWorkflow(agent, { name: "agent" }),
  };
  return {
    async start(name, data) {
      const handle = await DBOS.startWorkflow(workflows[name])(data);
      void handle.getResult().then(() => work.noteDone(data.serial));
      return handle.workflowID;
    },
    approve: (id) => DBOS.send(id, {}, "approve"),
  };
}

export async function launch({ postgresUrl, poolSize }) {
  DBOS.setConfig({
    name: "bench",
    systemDatabaseUrl: postgresUrl,
    systemDatabaseSchemaName: `dbos_${poolSize}`,
    systemDatabasePoolSize: poolSize,
    enableOTLP: false,
    tracingEnabled: false,
    logLevel: "error",
  });
  // It has no admin server, and contacts its vendor only if it is given a key.
  await DBOS.launch();
}

export async function open(options) {
  let current;
  const work = new WholeWorkflows(pause);
  const shop = registerShop(work);
  const workflow = DBOS.registerWorkflow(() => current(runStep), { name: "bench" });
  await launch(options);
  const runAll = (count, body) => {
    current = body;
    return Promise.all(Array.from({ length: count }, () => workflow()));
  };
  return {
    stepsPerSecond: (load) => stepsPerSecond(runAll, load),
    costPerWorkflow: (load) => work.measure(shop, load),
  };
}
