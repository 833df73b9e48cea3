/**
 * Finds a program's endings without history: it reads every job's hash after each command. A job has ended if it was
 * unfinished before a command, and is finished or gone after it.
 */

import type * as Api from "../../../../src/index.ts";
import { engineWith } from "./database.ts";

export interface Witnessed {
  readonly queue: string;
  readonly id: string;
  /** `absent` if the same command has deleted it. */
  readonly state: string;
  readonly data: string;
  readonly result: string | null;
}

const JOB_KEY = /^emq:\{(.+)\}:job:(\w+)$/;

const isFinished = (job: Witnessed | undefined) => job?.state === "completed" || job?.state === "dead";

export class Witness {
  /** Runs one command at a time. Its clients get no database. */
  readonly engine: Api.Engine;
  readonly endings: Witnessed[] = [];
  readonly #store: Api.Engine;
  #jobs = new Map<string, Witnessed>();
  #turn: Promise<unknown> = Promise.resolve();

  constructor(store: Api.Engine) {
    this.#store = store;
    const act: Api.Engine["act"] = (...args) => {
      const reply = this.#turn.then(() => store.act(...args)).finally(() => this.#look());
      this.#turn = reply.catch(() => {});
      return reply;
    };
    const command: Api.Engine["command"] = (...args) => this.#turn.then(() => store.command(...args));
    this.engine = engineWith(store, { isInMemory: false, act, command });
  }

  async #look(): Promise<void> {
    const [cursor, keys] = (await this.#store.command(["SCAN", "0", "COUNT", "10000"])) as [string, string[]];
    if (cursor !== "0") throw new Error("The program has too many keys for one SCAN");
    const read = keys
      .filter((key) => JOB_KEY.test(key))
      .map(async (key) => {
        const [, queue = "", id = ""] = JOB_KEY.exec(key)!;
        const fields = await this.#store.command(["HMGET", key, "state", "payload", "result"]);
        const [state, data, result] = fields as [string, string, string | null];
        return [key, { queue, id, state, data, result }] as const;
      });
    const jobs = new Map(await Promise.all(read));
    for (const [key, job] of jobs) if (isFinished(job) && !isFinished(this.#jobs.get(key))) this.endings.push(job);
    for (const [key, job] of this.#jobs)
      if (!jobs.has(key) && !isFinished(job)) this.endings.push({ ...job, state: "absent" });
    this.#jobs = jobs;
  }
}
