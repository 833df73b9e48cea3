/**
 * The two workflows that the `workflow` suite times and the guard counts.
 *
 * - `order` is the long order. It has a lane, four steps, two undos, a commit, a wait and its message.
 * - `agent` has 50 steps, each with a result of 4 kB of text that has a few characters beyond ASCII.
 */

import { startMeter } from "../meter.mjs";

export const AT_ONCE = 10;
export const AGENT_STEPS = 50;
export const APPROVAL_MS = 3 * 86_400_000;

const STEPS = { order: 4, agent: AGENT_STEPS };
const TENANTS = 100;
const STEP_MS_MEAN = 3;
const TEXT_LENGTH = 4000;

/** The steps' functions, and a driver that starts workflows. Every system gets the same. */
export class WholeWorkflows {
  #pause;
  #seed = 1;
  #serial = 0;
  #steps = 0;
  #waiters = new Map();
  #texts = Array.from({ length: AGENT_STEPS }, () => this.#text());

  /** `pause(ms)` resolves after that time. */
  constructor(pause) {
    this.#pause = pause;
  }

  act(serial) {
    return this.#work({ id: `ref_${serial}`, ok: true });
  }

  /** The last step before an order's wait. */
  charge(serial) {
    return this.act(serial).finally(() => this.noteDone(serial));
  }

  think(turn) {
    const content = [{ type: "text", text: this.#texts[turn] }];
    return this.#work({ role: "assistant", content, usage: { input: 900, output: 800 } });
  }

  /** A system calls this when a workflow has completed, which lets the next one start. */
  noteDone(serial) {
    this.#waiters.get(serial)();
    this.#waiters.delete(serial);
  }

  /**
   * Runs `count` workflows. All orders reach their wait before the first is approved.
   *
   * `system.start(name, data)` returns what `system.approve` takes, and `system.isBusy` whether a job is still active.
   */
  async run(system, name, count) {
    const workflows = Array.from({ length: count }, () => ({ serial: this.#serial++, id: undefined }));
    this.#steps = 0;
    await this.#each(workflows, async (workflow) => {
      const { serial } = workflow;
      workflow.id = await system.start(name, { tenant: `t${serial % TENANTS}`, item: "lamp", serial });
    });
    if (name === "order") {
      do await this.#pause(10);
      while (await system.isBusy?.());
      await this.#each(workflows, ({ id }) => system.approve(id));
    }
    if (this.#steps !== count * STEPS[name]) throw new Error(`${count} of "${name}" ran ${this.#steps} steps`);
  }

  /** Like `run`, and returns the rate and this process's CPU time per workflow, until `system.archived` resolves. */
  async measure(system, { name, count }) {
    const read = startMeter(0);
    await this.run(system, name, count);
    await system.archived?.();
    return read(count);
  }

  async #each(workflows, action) {
    const left = workflows.values();
    const runInTurn = async () => {
      for (const workflow of left)
        await Promise.all([new Promise((resolve) => this.#waiters.set(workflow.serial, resolve)), action(workflow)]);
    };
    await Promise.all(Array.from({ length: AT_ONCE }, runInTurn));
  }

  async #work(result) {
    this.#steps += 1;
    await this.#pause(Math.round((0.5 + this.#random()) * STEP_MS_MEAN));
    return result;
  }

  /** Random words, so that PostgreSQL cannot compress the text away. */
  #text() {
    const word = () =>
      this.#random()
        .toString(36)
        .slice(2, 4 + this.#random() * 8);
    const words = Array.from({ length: 800 }, (_, at) => (at % 100 === 50 ? `${word()}’s` : word()));
    return words.join(" ").slice(0, TEXT_LENGTH);
  }

  #random() {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647;
    return this.#seed / 2_147_483_647;
  }
}
