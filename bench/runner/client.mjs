/** The measured process. It takes a task as a JSON argument, runs its workload and prints the figures as JSON. */

import { openDriver } from "../driver/driver.mjs";
import { blockingClaim } from "../work/blocking-claim.mjs";
import { commands } from "../work/commands.mjs";
import { deployed } from "../work/deployed.mjs";
import * as latency from "../work/latency.mjs";
import { ordinary } from "../work/ordinary.mjs";
import * as recovery from "../work/recovery.mjs";
import * as scale from "../work/scale.mjs";
import * as throughput from "../work/throughput.mjs";

const WORKLOADS = { ...latency, ...recovery, ...scale, ...throughput, blockingClaim, commands, deployed, ordinary };

// Standard input closes when the runner exits, and this process must not outlive it.
process.stdin.on("end", () => process.exit(1)).resume();
process.stdin.unref();

const task = JSON.parse(process.argv[2]);
const driver = await openDriver(task.driver, task.url, task.settings);
console.log(JSON.stringify(await WORKLOADS[task.work](driver, task)));
await driver.close();
