/** EchoMQ with defined workflows, whose worker archives them in PostgreSQL. */

import { setTimeout as pause } from "node:timers/promises";
import { Queue } from "../../../dist/index.js";
import { untilArchived } from "../../history/backlog.ts";
import { historyAt } from "../../history/databases.ts";
import { openShop } from "../shop.mjs";
import { WholeWorkflows } from "../whole-workflows.mjs";

export async function open({ valkeyUrl: connection, postgresUrl }) {
  const history = historyAt(postgresUrl);
  await using queue = new Queue("shop", { connection, history });
  await queue.setHistory("attach");
  const work = new WholeWorkflows(pause);
  const shop = { ...openShop(work, connection, { history }), archived: () => untilArchived(connection, "shop") };
  return { costPerWorkflow: (load) => work.measure(shop, load) };
}
