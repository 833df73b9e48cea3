/** The handlers of a program, and the ledger of what they have done. */

import type * as Api from "../../../../src/index.ts";
import type { Node, Program, Work } from "./generator.ts";

export interface Entry {
  readonly fact: "started" | "returned" | "rejected" | "undone" | "hook";
  readonly name: string;
  readonly key: string;
  readonly isCommit?: boolean;
}

export class Shop {
  readonly ledger: Entry[] = [];
  /** The data of the message that each wait has returned to the handler. */
  readonly received = new Map<string, unknown>();
  /** Which faults apply. */
  weather: "outage" | "after the outage" | "repaired" = "outage";
  readonly definition;
  readonly handlers;
  readonly #api: typeof Api;
  readonly #program: Program;
  readonly #clock: Api.Ports["clock"];

  constructor(api: typeof Api, program: Program, clock: Api.Ports["clock"]) {
    this.#api = api;
    this.#program = program;
    this.#clock = clock;
    const messages = { "yes-*": api.typed<unknown>(), "no-*": api.typed<unknown>() };
    this.definition = api.defineQueue("q", {
      workflows: { order: { messages } },
      jobs: { work: { data: api.typed<Work>() }, page: {} },
      defaultJobOptions: { backoff: { type: "fixed", delay: "20s" }, removeOnComplete: false },
    });
    this.handlers = this.definition.handlers({
      order: (_: unknown, context: Api.Context) => this.#order(context),
      work: ({ id, data }, { signal }) => this.#work(data, id, signal),
      page: ({ id }) => void this.ledger.push({ fact: "started", name: "page", key: id }),
    });
  }

  async #order({ step, children }: Api.Context): Promise<void> {
    const { stages, hasHook, hasChildren, polls, sharesNames } = this.#program;
    if (hasHook)
      await step.onFailure("notify", ({ key }) => void this.ledger.push({ fact: "hook", name: "notify", key }));
    const poll = async () => {
      for (let turn = 0; turn < 15; turn++) await step.sleep(`poll-${turn}`, "3s");
    };
    for (const [at, stage] of stages.entries()) {
      const branches = stage.map((nodes, branch) => this.#branch(step, nodes, sharesNames ? 0 : branch));
      await Promise.all([...branches, at === 1 && polls && poll()]);
      if (at === 0 && hasChildren) await children.run({ page: this.definition.job("page", {}) });
    }
  }

  async #branch(step: Api.Step, nodes: readonly Node[], suffix: number): Promise<void> {
    const [yes, no] = [`yes-${suffix}`, `no-${suffix}`];
    for (const node of nodes) {
      const { name } = node;
      if (node.kind === "shield") await step.shield((step) => this.#branch(step, node.nodes, suffix));
      else if ("hasUndo" in node) await this.#step(step, node);
      else {
        const time = `${node.seconds}s` as const;
        const note = (wait: string, message: unknown) => this.received.set(wait, (message as { data?: unknown })?.data);
        const waits = (step: Api.Step) => [
          step.wait(`${name}-yes`, { for: yes }),
          step.wait(`${name}-no`, { for: no }),
        ];
        const noteWinner = (message: { name: string } | void) =>
          message && note(`${name}-${message.name === yes ? "yes" : "no"}`, message);
        if (node.kind === "sleep") await step.sleep(name, time);
        else if (node.kind === "wait") note(name, await step.wait(name, { for: [yes, no], timeout: time }));
        else if (node.kind === "Promise.race") noteWinner(await Promise.race([...waits(step), step.sleep(name, time)]));
        else {
          const { value } = await step.race(name, {
            yes: (step) => step.wait(`${name}-yes`, { for: yes }),
            no: (step) => step.wait(`${name}-no`, { for: no }),
            late: (step) => step.sleep(`${name}-late`, time),
          });
          noteWinner(value);
        }
      }
    }
  }

  #step(step: Api.Step, work: Work): Promise<unknown> {
    const { name, hasUndo, isCommit } = work;
    const undo = ({ key }: { key: string }) => void this.ledger.push({ fact: "undone", name, key });
    const options = { commit: isCommit, ...(hasUndo && { undo }) };
    if (work.kind === "call") return step.call(name, this.definition.job("work", work), options);
    return step.run(name, ({ key, signal }) => this.#work(work, key, signal), options);
  }

  async #work({ name, isCommit, seconds, ignoresSignal, fault }: Work, key: string, signal: AbortSignal) {
    const note = (fact: Entry["fact"]) => this.ledger.push({ fact, name, key, isCommit });
    note("started");
    if (seconds > 0)
      await new Promise<void>((resolve, reject) => {
        this.#clock.after(seconds * 1000, resolve);
        if (!ignoresSignal) signal.addEventListener("abort", () => reject(signal.reason as Error));
      });
    const applied = this.weather === "repaired" ? undefined : fault;
    if (applied !== undefined && applied !== "rejected" && this.weather === "outage") throw new Error("HTTP 503");
    if (applied === undefined || applied === "outage") return void note("returned");
    note("rejected");
    throw new this.#api.UnrecoverableError("No such address");
  }
}
