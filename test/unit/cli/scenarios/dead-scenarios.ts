/** Advice on jobs that are dead or keep failing. */

import { expect } from "vitest";
import { QueueKeys } from "../../../../src/features/command/queue-keys.ts";
import { FlowProducer, UnrecoverableError } from "../../../../src/index.ts";
import { asUndoneEarlier } from "../../features/steps/undone-earlier.ts";
import { MAIL, QUEUE, type Scenario, SHIP } from "./desk.ts";

export const DEAD: Scenario[] = [
  {
    name: "a plain job is retried once",
    covers: ["Retry it manually", "Then run …, or remove", "`echomq explain … …`", "was requeued", "was not found"],
    async run({ ledger, down, start, add, cli, status, follow }) {
      down.add("mail");
      start();
      const id = await add(MAIL);
      const alert = await status();
      expect(await follow(alert, "explain")).toContain("mail is down");
      await cli("retry", id);
      down.clear();
      await follow(alert, "retry");
      await follow(alert, "retry");
      await cli("retry", id);
      expect(ledger).toEqual(["mail"]);
    },
  },
  {
    name: "a completed job runs again only with --completed",
    covers: ["use --completed", "has not completed, so"],
    async run({ ledger, start, add, cli }) {
      const id = await add(MAIL);
      await cli("retry", id, "--completed");
      start({}, { removeOnComplete: false });
      await cli("result", id);
      await cli("retry", id);
      expect(await cli("retry", id, "--completed", "--dry-run")).toMatch(/^The job would run again/);
      expect(ledger).toEqual(["mail"]);
      await cli("retry", id, "--completed");
      expect(ledger).toEqual(["mail", "mail"]);
    },
  },
  {
    name: "the retry of a dead child names its dead parent, and the flag that finishes the flow",
    covers: [],
    async run({ ledger, down, world, work, start, advance, cli }) {
      down.add("mail");
      start({ report: work("report") });
      await using flows = new FlowProducer({ connection: world.connection });
      const flow = await flows.add({ queueName: QUEUE, name: "report", children: [{ queueName: QUEUE, name: MAIL }] });
      await advance("1s");
      down.clear();
      const warning = new RegExp(`leaves parents dead: 1 job \\(${flow.job.id} in .* use retry --flow on a parent`);
      expect(await cli("retry", flow.children[0].job.id)).toMatch(warning);
      expect(ledger).toEqual(["mail"]);
      await cli("retry", flow.job.id, "--flow");
      expect(ledger).toEqual(["mail", "report"]);
    },
  },
  {
    name: "an old alert does not run a dead job that was cancelled since",
    covers: [],
    async run({ ledger, down, start, add, cli, status, follow }) {
      down.add("mail");
      start();
      const id = await add(MAIL);
      const alert = await status();
      down.clear();
      await cli("cancel", id);
      await follow(alert, "retry");
      expect(ledger).toEqual([]);
    },
  },
  {
    name: "an old alert does not run a called job that has died and been refunded since",
    covers: [],
    async run({ ledger, down, work, start, add, status, follow }) {
      down.add("mail");
      start({
        sale: (_, { step }) =>
          step.call("mail", { queueName: QUEUE, name: MAIL }).catch(() => step.run("refund", work("refund"))),
      });
      await add(MAIL);
      await add(MAIL);
      const alert = await status();
      await add("sale");
      down.clear();
      expect(await follow(alert, "--retry")).toContain("that a parent has given up on");
      expect(ledger).toEqual(["refund"]);
    },
  },
  {
    name: "each name that dies gets a command",
    covers: ["Preview a retry", "For the other names"],
    async run({ ledger, down, work, start, add, status, follow }) {
      const names = [MAIL, "b", "c", "z"];
      start({ b: work("b"), c: work("c"), z: work("z") });
      for (const name of ["mail", ...names]) down.add(name);
      for (const name of [...names, ...names]) await add(name);
      const alert = await status();
      down.clear();
      for (const part of ["--name b", "--name c", "--name $'mail"]) {
        expect(await follow(alert, part)).toContain("2 matching jobs would be retried");
        await follow(alert.replaceAll(" --dry-run`", "`"), part);
      }
      expect(ledger).toEqual(["b", "b", "c", "c", "mail", "mail"]);
      expect(await follow(alert.slice(alert.indexOf("other names")), "search")).toContain("z is down");
    },
  },
  {
    name: "no retry is suggested for an expired job, which would run late",
    covers: ["expired before they started", "A retry would run it late"],
    async run({ ledger, start, add, advance, cli, status, follow }) {
      const id = await add(MAIL, { expireIn: "1m" });
      await advance("2m");
      start();
      await advance("1s");
      const alert = await status();
      expect(alert).not.toMatch(/echomq retry|--retry/);
      await follow(alert, "explain");
      expect(ledger).toEqual([]);
      await cli("retry", id);
      expect(ledger).toEqual(["mail"]);
    },
  },
  {
    name: "a job that missed its deadline runs late",
    covers: ["A retry would run it late"],
    async run({ ledger, work, start, add, advance, cli }) {
      start({ sale: (_, { step }) => step.sleep("nap", "2m").then(() => step.run(SHIP, work("ship"))) });
      const id = await add("sale", { deadline: "1m" });
      await advance("3m");
      await cli("explain", id);
      expect(ledger).toEqual([]);
      await cli("retry", id);
      await cli("promote", id);
      expect(ledger).toEqual(["ship"]);
    },
  },
  {
    name: "the dead shipment of a refunded order leads to that order",
    covers: [
      "Start from each job's parent",
      "so start from its parent",
      "It has run an undo",
      "the job has run an undo",
      "retry that one with",
      "echomq explain …",
    ],
    async run({ queue, ledger, down, charge, start, add, cli, status, follow }) {
      down.add("mail");
      start({
        order: (_, { step }) =>
          charge(step).then(() => step.call(SHIP, { queueName: QUEUE, name: MAIL, opts: { attempts: 1 } })),
      });
      const id = await add("order");
      down.clear();
      const child = (await queue.searchJobs({ name: MAIL })).jobs[0]!.id;
      const alert = await status();
      expect(alert).not.toMatch(/echomq retry|--name/);
      expect(await follow(alert.slice(alert.indexOf("Start from")), "explain")).toContain(`${id}  dead`);
      expect(await cli("explain", child)).toContain(`start from its parent.\n  Its parent is job ${id}`);
      await follow(await follow(alert, "--retry"), "explain");
      expect(await cli("retry", child, "--flow")).toContain("undone or replaced");
      await cli("retry", id);
      await cli("retry", id, "--flow");
      expect(ledger).toEqual(["charge", "refund"]);
      await cli("retry", id, "--from-step", "charge");
      expect(ledger).toEqual(["charge", "refund", "charge", "mail"]);
    },
  },
  {
    name: "no retry is suggested for a called job whose workflow has replaced it and is gone",
    covers: ["Start from each job's parent"],
    async run({ ledger, down, work, start, add, status }) {
      down.add("mail");
      start({
        sale: (_, { step }) =>
          step.call("mail", { queueName: QUEUE, name: MAIL }).catch(() => step.run("sms", work("sms"))),
      });
      await add("sale");
      await add(MAIL);
      expect(ledger).toEqual(["sms"]);
      expect(await status()).not.toMatch(/echomq retry|--retry/);
    },
  },
  {
    name: "a workflow that 0.12.0 has undone is charged again",
    covers: ["A retry repeats any steps", "dead --id … --retry"],
    async run({ world, ledger, down, start, add, cli, status, follow }) {
      down.add("ship");
      start();
      const id = await add("sale");
      await asUndoneEarlier(world);
      await cli("explain", id);
      down.clear();
      await follow(await status(), "--retry");
      expect(ledger).toEqual(["charge", "refund", "charge", "ship"]);
    },
  },
  {
    name: "a workflow that has refunded in a catch block is not shipped unpaid",
    covers: ["It ran further steps"],
    async run({ ledger, down, work, start, add, cli, status, follow }) {
      down.add("ship");
      start({
        async sale(_, { step }) {
          await step.run("charge", work("charge"));
          try {
            await step.run(SHIP, work("ship"));
          } catch (error) {
            await step.run("refund", work("refund"));
            throw error;
          }
        },
      });
      const id = await add("sale");
      down.clear();
      await follow(await follow(await status(), "--retry"), "explain");
      expect(ledger).toEqual(["charge", "refund"]);
      await cli("retry", id, "--from-step", "charge");
      expect(ledger).toEqual(["charge", "refund", "charge", "ship"]);
    },
  },
  {
    name: "an order that is cancelled after its commit is not said to be undone",
    covers: ["Its clean-up has finished", "would override the cancellation", "its handler was asked to stop"],
    async run({ ledger, work, charge, start, add, advance, cli }) {
      start({
        async order(_, { step }) {
          await charge(step);
          await step.run(SHIP, work("ship"), { commit: true });
          await step.sleep("nap", "1m");
          await step.run("mail", work("mail"));
        },
      });
      const id = await add("order");
      await cli("cancel", id);
      await advance("2m");
      expect(await cli("explain", id)).not.toContain("undo");
      expect(ledger).toEqual(["charge", "ship"]);
      await cli("retry", id);
      await advance("2m");
      expect(ledger).toEqual(["charge", "ship", "mail"]);
    },
  },
  {
    name: "bulk retries skip a rejected job once it is cancelled",
    covers: ["shows an UnrecoverableError", "so bulk retries skip it"],
    async run({ ledger, work, start, add, cli, status, follow }) {
      start({
        card() {
          work("card")();
          throw new UnrecoverableError("declined");
        },
      });
      const id = await add("card");
      expect(await follow(await status(), "explain")).toContain("UnrecoverableError");
      expect(await cli("cancel", id)).toContain("bulk retries now skip it");
      await follow(await cli("retry", "--all"), "explain");
      expect(ledger).toEqual(["card"]);
    },
  },
  {
    name: "a failed clean-up is repeated without the job's work",
    covers: [
      "The clean-up of job",
      "and run `echomq retry … … --clean-up",
      "`echomq steps … …`",
      "List such jobs",
      "Retry the clean-up to",
      "was requeued to repeat",
      "the job's clean-up failed",
      "echomq retry … --clean-up",
    ],
    async run({ ledger, down, work, start, add, advance, cli, status, follow }) {
      down.add("ship").add("refund");
      start({
        async sale(_, { step }) {
          await step.run("charge", work("charge"), { undo: work("refund"), undoAttempts: 1 });
          await step.run(SHIP, work("ship"));
        },
      });
      const id = await add("sale");
      await add("sale");
      await advance("6h");
      down.clear();
      const alert = await status();
      expect(await follow(alert, "steps")).toContain("refund is down");
      expect(await follow(alert, "search")).toContain("2 matching");
      await cli("explain", id);
      await cli("retry", id);
      expect(ledger).toEqual(["charge", "charge"]);
      await follow(await cli("retry", "--all"), "--clean-up");
      await follow(await status(), "retry");
      expect(ledger).toEqual(["charge", "charge", "refund", "refund"]);
    },
  },
  {
    name: "a failed rerun is finished from its step, and no advice refunds it",
    covers: [
      "had completed, and its rerun has failed. Fix",
      "The steps that the rerun kept",
      "and its rerun has failed: finish",
      "only its rerun has failed",
      "the unfinished rerun",
    ],
    async run({ queue, ledger, down, start, add, advance, cli, status, follow }) {
      start();
      const id = await add("sale", { removeOnComplete: false });
      down.add("ship");
      await cli("retry", id, "--completed", "--from-step", SHIP);
      await advance("6h");
      down.clear();
      expect(await cli("retry", id, "--clean-up")).toContain("nothing was retried");
      const alert = await status();
      const advice = [alert, await cli("retry", id), await follow(await cli("retry", "--all"), "explain")];
      expect(advice.filter((text) => text.includes("its rerun has failed") && !text.includes("--clean-up"))).toEqual(
        advice,
      );
      expect(await follow(alert, "steps")).toContain("ship is down");
      await cli("retry", id, "--from-step", SHIP);
      expect({ state: await queue.getState(id), ledger }).toEqual({
        state: "completed",
        ledger: ["charge", "ship", "ship"],
      });
      const blocked = await add("order", { removeOnComplete: false });
      down.add("ship");
      await cli("retry", blocked, "--completed", "--from-step", SHIP);
      await advance("1s");
      expect(await cli("remove", blocked)).not.toContain("--clean-up");
    },
  },
  {
    name: "a forced cancellation leaves its refund to a later clean-up",
    covers: ["was stopped without", "some of its work may not be undone", "the undo of step … has not"],
    async run({ world, ledger, down, start, add, cli }) {
      down.add("ship").add("refund");
      start();
      const id = await add("order");
      await cli("cancel", id);
      await cli("cancel", id, "--force");
      down.clear();
      await cli("explain", id);
      // A job that has crashed with undos left has only this error.
      await world.connection.command(["HSET", new QueueKeys(QUEUE).row(id), "last_error", "stalled"]);
      await cli("explain", id);
      await cli("retry", id, "--from-step", SHIP);
      expect(ledger).toEqual(["charge"]);
      await cli("retry", id, "--clean-up");
      expect(ledger).toEqual(["charge", "refund"]);
    },
  },
  {
    name: "a failed clean-up is found behind 500 other deaths",
    covers: ["A clean-up failed in the last day"],
    async run({ queue, down, start, add, advance, cli, status, follow }) {
      down.add("mail").add("ship");
      start({}, { concurrency: 100 });
      await queue.addBulk(Array.from({ length: 500 }, () => ({ name: MAIL, data: {} })));
      await advance("1s");
      const id = await add("order");
      await cli("cancel", id, "--force");
      expect(await follow(await status(), "--clean-up failed")).toContain(id);
    },
  },
  {
    name: "a flow's parent runs after its dead child, or without a missing one",
    covers: [
      "Retrying it retries",
      "whose dead jobs were requeued",
      "without dead required jobs",
      "requires a job that is gone",
      "was removed",
      "is not dead, so",
    ],
    async run({ world, ledger, down, work, start, advance, cli }) {
      down.add("mail");
      start({ report: work("report") }, { removeOnComplete: false });
      await using producer = new FlowProducer({ connection: world.connection });
      const flow = () =>
        producer.add({ queueName: QUEUE, name: "report", children: [{ queueName: QUEUE, name: MAIL }] });
      const [first, second, third] = [await flow(), await flow(), await flow()];
      await advance("1s");
      down.clear();
      await cli("explain", first.job.id);
      for (const args of [[first.job.id], [second.children[0]!.job.id, "--flow"]]) {
        await cli("retry", ...args);
        await cli("retry", ...args);
      }
      await cli("remove", third.children[0]!.job.id);
      await cli("retry", third.job.id);
      expect(ledger.splice(0)).toEqual(["mail", "report", "mail", "report"]);
      await cli("retry", third.job.id, "--skip-failed-children");
      expect(ledger).toEqual(["report"]);
    },
  },
  {
    name: "an outage's jobs are retried at once",
    covers: ["--retrying --promote", "retries them at once"],
    async run({ ledger, down, start, add, advance, status, follow }) {
      down.add("mail");
      start();
      for (let at = 0; at < 5; at++) await add(MAIL, { attempts: 9, backoff: "9m" });
      await advance("15m");
      down.clear();
      const alert = await status();
      expect(await follow(alert, "--id")).toContain("mail is down");
      await follow(alert, "--promote");
      expect(ledger).toHaveLength(5);
    },
  },
  {
    name: "a workflow whose messages do not fit is retried without them",
    covers: ["echomq retry … --messages discard"],
    async run({ queue, world, ledger, down, work, charge, start, add, cli, follow }) {
      down.add("ship");
      start({
        async sale(_, { step }) {
          await charge(step);
          await step.wait("go");
          await step.run(SHIP, work("ship"));
        },
      });
      const id = await add("sale");
      await cli("send", id, "go");
      await asUndoneEarlier(world);
      down.clear();
      for (let at = 0; at < 1000; at++) await queue.send(id, "other", at, { ifDead: "keep" });
      await follow(await cli("retry", "--all", "--messages", "redeliver"), "discard");
      expect(ledger).toEqual(["charge", "refund", "charge"]);
    },
  },
];
