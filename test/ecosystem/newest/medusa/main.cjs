/**
 * Runs Medusa's event bus and workflow engine, which are the two modules that use BullMQ, and prints what happened.
 * It never mentions EchoMQ.
 */

const { asValue } = require("@medusajs/framework/awilix");
const { MedusaApp, MedusaAppMigrateUp } = require("@medusajs/framework/modules-sdk");
const { createMedusaContainer, Modules } = require("@medusajs/framework/utils");
const { createStep, createWorkflow, StepResponse, WorkflowResponse } = require("@medusajs/framework/workflows-sdk");

const [redisUrl, clientUrl] = process.argv.slice(2);
const calls = { subscriber: 0, charge: 0, release: 0 };
const delivered = Promise.withResolvers();
const released = Promise.withResolvers();
const scheduled = Promise.withResolvers();

const reserve = createStep(
  "reserve",
  () => new StepResponse("reserved"),
  () => released.resolve(++calls.release),
);
// A retry with an interval is a delayed job.
const charge = createStep({ name: "charge", maxRetries: 2, retryInterval: 1 }, () => {
  calls.charge++;
  throw new Error("declined");
});
createWorkflow({ name: "checkout", store: true }, () => {
  reserve();
  return new WorkflowResponse(charge());
});

async function main() {
  const sharedContainer = createMedusaContainer();
  sharedContainer.register("logger", asValue(console));
  const options = {
    sharedContainer,
    sharedResourcesConfig: { database: { clientUrl } },
    modulesConfig: {
      [Modules.EVENT_BUS]: {
        resolve: "@medusajs/event-bus-redis",
        options: { redisUrl },
      },
      [Modules.WORKFLOW_ENGINE]: {
        resolve: "@medusajs/workflow-engine-redis",
        options: { redis: { redisUrl } },
      },
    },
  };
  if (process.argv[4] === "migrate") return await MedusaAppMigrateUp(options);
  const { modules, onApplicationStart } = await MedusaApp(options);
  const events = modules[Modules.EVENT_BUS];
  events.subscribe("order.placed", async ({ data }) => {
    if (++calls.subscriber === 1) throw new Error("first attempt");
    delivered.resolve(data);
  });
  const report = createStep("report", () => scheduled.resolve());
  createWorkflow({ name: "nightly", schedule: { cron: "* * * * * *", numberOfExecutions: 1 } }, () => void report());
  await onApplicationStart();

  await events.emit({ name: "order.placed", data: { id: 7 } }, { attempts: 2 });
  await modules[Modules.WORKFLOW_ENGINE].run("checkout", { throwOnError: false, logOnError: false });
  const [order] = await Promise.all([delivered.promise, released.promise, scheduled.promise]);
  console.log(`result ${JSON.stringify({ order, ...calls })}`);
}

void main().then(() => process.exit(0));
