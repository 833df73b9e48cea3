/**
 * Keeps a handler that awaits its own worker's `pause()` or `close()` from waiting for itself.
 *
 * `AsyncLocalStorage` could identify such a call, but it cannot tell whether the handler awaits the call. An async
 * stack trace lists exactly the functions that await a promise, and costs nothing until it is read. So every handler is
 * awaited by a function with a unique name, and the call looks for that name. On a runtime without async stack traces,
 * the call waits as it does anywhere else.
 */

import type { Ports } from "../engine/ports.ts";

const FRAMES_MAX = 200;

/** Awaits one job's handler at a time. It is reused, because naming a function for each job is slow. */
interface JobFrame {
  readonly track: { (result: unknown): Promise<unknown>; name: string };
  /** Ends the function's name. */
  readonly suffix: string;
  /** Starts the function's name. */
  owner: string;
  id: string;
}

/** A handler that never ends keeps its frame. Beyond this many in a process, only a job's worker is known. */
const JOB_FRAMES_MAX = 10_000;

const jobFrames: JobFrame[] = [];
const freeFrames: JobFrame[] = [];

/** Awaits the handlers of one worker or stream consumer. */
export class HandlerTracker {
  /** Resolves like `result`, which a handler returned. */
  readonly track: (result: unknown) => Promise<unknown>;
  readonly #ports: Pick<Ports, "later">;
  readonly #frameName: string;

  /** @param owner unique in the process. */
  constructor(ports: Pick<Ports, "later">, owner: string) {
    this.#ports = ports;
    this.#frameName = frameNameOf(owner);
    this.track = async (result) => await result;
    Object.defineProperty(this.track, "name", { value: this.#frameName });
  }

  /** Like {@link track}, and lets {@link awaitingJobId} find the job. */
  trackJob(id: string, result: unknown): Promise<unknown> {
    const frame = freeFrames.pop() ?? createJobFrame();
    if (frame === undefined) return this.track(result);
    if (frame.owner !== this.#frameName) frame.track.name = this.#frameName + frame.suffix;
    frame.owner = this.#frameName;
    frame.id = id;
    return frame.track(result);
  }

  /** Waits for `work`, unless a tracked handler awaits the returned promise. */
  async unlessHandlerWaits(work: Promise<void>): Promise<void> {
    if (!(await this.isAwaited(work))) await work;
  }

  /** Whether a tracked handler awaits the returned promise. Resolves soon, and at the latest with `work`. */
  async isAwaited(work: Promise<void>): Promise<boolean> {
    // The caller attaches to the promise within a few microtasks.
    await Promise.race([work, new Promise<void>((resolve) => this.#ports.later(resolve))]);
    return currentStack().includes(this.#frameName);
  }
}

/** Whether a handler of `owner` awaits the calling async function. Call it after an `await`. */
export function isAwaitedByHandler(owner: string): boolean {
  return currentStack().includes(frameNameOf(owner));
}

/** Returns the ID of the job whose handler awaits the calling async function. Call it after an `await`. */
export function awaitingJobId(): string | undefined {
  const stack = currentStack();
  return jobFrames.find(({ track }) => stack.includes(track.name))?.id;
}

function createJobFrame(): JobFrame | undefined {
  if (jobFrames.length >= JOB_FRAMES_MAX) return undefined;
  const track = async (result: unknown): Promise<unknown> => {
    try {
      return await result;
    } finally {
      freeFrames.push(frame);
    }
  };
  Object.defineProperty(track, "name", { writable: true });
  const frame: JobFrame = { track, suffix: ` #${jobFrames.length}#`, owner: "", id: "" };
  jobFrames.push(frame);
  return frame;
}

function frameNameOf(owner: string): string {
  return `handler of ${JSON.stringify(owner)}`;
}

/** The call stack, with the functions that await the caller, however low `Error.stackTraceLimit` is set. */
export function currentStack(framesMax: number = FRAMES_MAX): string {
  const limit: unknown = Reflect.get(Error, "stackTraceLimit");
  Reflect.set(Error, "stackTraceLimit", framesMax);
  const { stack } = new Error("Who awaits this call?");
  Reflect.set(Error, "stackTraceLimit", limit);
  return String(stack);
}
