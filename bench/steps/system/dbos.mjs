/** DBOS, with workflows called directly, which is faster than through its queues. */

import { DBOS } from "@dbos-inc/dbos-sdk";
import { costPerWorkflow, stepsPerSecond } from "../workload.mjs";

export async function open({ postgresUrl, poolSize }) {
  let current;
  const runStep = (name, work) => DBOS.runStep(work, { name });
  const workflow = DBOS.registerWorkflow(() => current(runStep), { name: "bench" });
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
  const runAll = (count, body) => {
    current = body;
    return Promise.all(Array.from({ length: count }, () => workflow()));
  };
  return {
    stepsPerSecond: (load) => stepsPerSecond(runAll, load),
    costPerWorkflow: (load) => costPerWorkflow(async (body) => (await runAll(1, body))[0], load),
  };
}
