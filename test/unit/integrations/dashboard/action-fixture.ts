/** Two dashboards on one queue of workflows, and the requests that their pages send. */

import { onTestFinished } from "vitest";
import type { Engine } from "../../../../src/core/engine/engine.ts";
import type { Handler } from "../../../../src/index.ts";
import type { Facts } from "../../../../src/integrations/dashboard/facts.ts";
import {
  createDashboard,
  type DashboardAction,
  type DashboardOptions,
} from "../../../../src/integrations/dashboard/index.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";

/** An order that is charged, waits for two payments' approvals, and ships after the first. */
export function actionFixture(handler?: Handler, options: Partial<DashboardOptions> = {}) {
  const ledger: string[] = [];
  const note = (text: string) => () => void ledger.push(text);
  const order: Handler = async (_, { step }) => {
    await step.run("charge", note("charge"), { undo: note("refund") });
    await step.wait("approve");
    await step.run("ship", note("ship"), { commit: true });
    await step.wait("next payment", { for: "approve" });
  };
  const site = stepWorld(handler ?? order);
  const { connection } = site.world;
  const log: DashboardAction[] = [];
  const [one, other] = [0, 1].map(() => {
    const onAction = (action: DashboardAction) => log.push(action);
    const dashboard = createDashboard({ connection, queues: ["q"], authorize: () => true, onAction, ...options });
    onTestFinished(() => dashboard.close());
    const call = async (path: string, init?: RequestInit): Promise<unknown> =>
      await (await dashboard.fetch(new Request(`http://localhost/_api/${path}`, init))).json();
    const post = (name: string, body: object) =>
      call(name, {
        method: "POST",
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify({ queue: "q", ...body }),
      });
    return { call, post };
  });
  /** The facts of some reads of a job. */
  async function see(id: string, ...reads: string[]): Promise<Facts> {
    const seen = {};
    for (const name of ["run", ...reads]) {
      const input = JSON.stringify({ queue: "q", id, ...(name === "content" && { field: "payload" }) });
      const reply = (await one!.call(`${name}?input=${encodeURIComponent(input)}`)) as { run?: object };
      Object.assign(seen, ((reply.run ?? reply) as { seen: Facts }).seen);
    }
    return seen;
  }
  let requests = 0;
  const intent = (seen: Facts = {}) => ({ intent: { id: `request-${++requests}`, seen } });
  async function approve(id: string) {
    await site.queue.send(id, "approve");
    await site.world.drain();
  }
  /** Runs `meanwhile` after the dashboard has compared the facts, and before its write arrives. */
  function beforeWrite(meanwhile: () => Promise<unknown>, times = 1) {
    const act = connection.act.bind(connection);
    let left = times;
    const late: Engine["act"] = async (command, keys, args) => {
      if ((args[0] === "if" || command === "EDIT" || command === "SAMEND") && left-- > 0) await meanwhile();
      return await act(command, keys, args);
    };
    Object.assign(connection, { act: late });
  }
  return { ...site, connection, ledger, log, post: one!.post, other: other!, see, intent, approve, beforeWrite };
}
