/** Asks all sentinels for the primary at once, so that a silent one hardly delays a majority that agrees. */

import type { Clock, Timer } from "../../../core/engine/ports.ts";
import { timeoutAfter } from "../../../core/support/timeout-after.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { runOnSession } from "../call/run-on-session.ts";
import type { OpenSession, Session } from "../client-types.ts";
import { type Address, addressText } from "../cluster/address.ts";
import type { RunCommand } from "../fence.ts";
import type { SentinelAnswers } from "./sentinel-answers.ts";
import { askSentinel, type SentinelAnswer } from "./sentinel-question.ts";

/** Timeout per sentinel query, including connecting, in ms. */
const SENTINEL_MS_MAX = 2000;

/** How long a decided lookup waits for the other sentinels, of which one may have a higher epoch, in ms. */
export const LATE_ANSWER_MS = 100;

/** The usual advice names `password`, which is never sent to a sentinel. */
const LOGIN_ADVICE = "sentinelPassword is missing or wrong. Sentinels have their own login, apart from the primary's";

/** Dependencies of {@link PrimaryLookup}. */
export interface PrimaryLookupOptions {
  /** The primary's name in the sentinels' configuration. */
  readonly name: string;
  readonly answers: SentinelAnswers;
  readonly clock: Clock;
  readonly openSentinel: (address: Address) => OpenSession;
}

/** One search for the primary. */
export class PrimaryLookup {
  readonly #options: PrimaryLookupOptions;
  /** Each ends a query that is still running. */
  readonly #cancels = new Set<() => void>();

  constructor(options: PrimaryLookupOptions) {
    this.#options = options;
  }

  /** Rejects with the last sentinel's reason if none names a primary, and during a failover. */
  async find(): Promise<Address> {
    const { answers, clock, name } = this.#options;
    if (answers.announced !== undefined) return answers.announced;
    const voters = new Set<Address>();
    const awaited = new Set(answers.sentinels);
    let reason = new Error(`no sentinel knows the primary ${name}`);
    let lastWait: Timer | undefined;
    await Promise.all(
      answers.sentinels.map(async (sentinel) => {
        const failure = await this.#ask(sentinel);
        awaited.delete(sentinel);
        if (failure === undefined) voters.add(sentinel);
        // A dead sentinel must not hide a wrong password.
        else if (!isEchoMQError(reason.cause, "auth")) reason = failure;
        if (answers.announced !== undefined) this.end();
        else if (answers.isDecided(voters, awaited)) lastWait ??= timeoutAfter(clock, LATE_ANSWER_MS, () => this.end());
      }),
    );
    lastWait?.cancel();
    const primary = answers.conclude(voters);
    if (primary === undefined) throw reason;
    // The old primary would accept writes, and then discard them.
    if (answers.announced === undefined && answers.isFailingOver) throw new Error("a failover is in progress");
    return primary;
  }

  /** Closes the sockets of the sentinels that have not answered. */
  end(): void {
    for (const cancel of this.#cancels) cancel();
  }

  /** Records the sentinel's answer, or resolves to the reason why it has none. */
  async #ask(sentinel: Address): Promise<Error | undefined> {
    const { answers, name } = this.#options;
    const noteAnswer = answers.expectAnswer(sentinel);
    try {
      const answer = await this.#query(sentinel);
      if (answer === undefined) return new Error(`the sentinel ${addressText(sentinel)} knows no primary ${name}`);
      noteAnswer(answer);
      return undefined;
    } catch (error) {
      const text = isEchoMQError(error, "auth") ? LOGIN_ADVICE : asError(error).message;
      return new Error(`sentinel ${addressText(sentinel)}: ${text}`, { cause: error });
    }
  }

  #query(sentinel: Address): Promise<SentinelAnswer | undefined> {
    const { clock, name, openSentinel } = this.#options;
    return new Promise((resolve, reject) => {
      const release = (): boolean => {
        timer.cancel();
        return this.#cancels.delete(cancel);
      };
      const over = (settle: () => void): void => {
        settle();
        if (release()) session.end();
      };
      const cancel = (): void => over(() => reject(new Error("timed out")));
      const timer = timeoutAfter(clock, SENTINEL_MS_MAX, cancel);
      const session: Session = openSentinel(sentinel)({
        onOpen: () => {
          const runCommand: RunCommand = (parts) => runOnSession(session, parts, { clock, timeoutMs: SENTINEL_MS_MAX });
          askSentinel(runCommand, name).then(
            (answer) => over(() => resolve(answer)),
            (error: unknown) => over(() => reject(asError(session.loginRejection ?? error))),
          );
        },
        onEnd: (error) => {
          release();
          reject(error ?? new Error("it closed the connection"));
        },
      });
      this.#cancels.add(cancel);
    });
  }
}

/** Wraps a thrown value that is not an error. */
export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
