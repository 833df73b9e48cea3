/** EchoMQ with defined workflows. */

import { setTimeout as pause } from "node:timers/promises";
import { openShop } from "../shop.mjs";
import { WholeWorkflows } from "../whole-workflows.mjs";

export function open({ valkeyUrl }) {
  const work = new WholeWorkflows(pause);
  const shop = openShop(work, valkeyUrl);
  return { costPerWorkflow: (load) => work.measure(shop, load) };
}
