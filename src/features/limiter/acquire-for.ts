/** Asks for a permit on behalf of a handler or step, which needs a worker slot and more time while it waits. */

import type { SignalLike } from "../../core/support/signal.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import type { CallerRun } from "../permits/limiter-host.ts";
import type { Permit, PermitRequest } from "./permit.ts";
import type { Standing } from "./wait-policy.ts";

/** The code that calls a limiter. `run` is `undefined` if it is not a handler. */
export interface Caller {
  readonly run: CallerRun | undefined;
  readonly signal: SignalLike | undefined;
}

export type Request = Omit<PermitRequest, "host" | "signal" | "onWait" | "takeSlot"> &
  Pick<Standing, "slotNeed"> & {
    /** Its call holds no other permit while it waits for this one. */
    readonly isFirst: boolean;
  };

export interface AcquireResult {
  /** The delay of a refusal; `undefined` if the permit was granted. */
  readonly ms: number | undefined;
  /** It could have waited in place, but its worker had no slot to spare. */
  readonly lacksSlot: boolean;
  /** The limiter decided at once, without letting it wait in place. */
  readonly isInstant: boolean;
}

/** A call that has to wait is given up if its handler or step fails meanwhile. */
export async function acquireFor(
  { run, signal }: Caller,
  scope: { hasGivenUp?: boolean },
  permit: Permit,
  request: Request,
): Promise<AcquireResult> {
  let hasWaited = false;
  const assertWanted = (): void => {
    scope.hasGivenUp ||= hasWaited && run?.hasFailed() === true;
    if (scope.hasGivenUp)
      throw new EchoMQError("cancelled", "The call was not made, because its handler or step failed while it waited");
  };
  const onWait = (ms: number): void => {
    hasWaited = true;
    assertWanted();
    run?.excuse(ms);
  };
  let hasSlot: boolean | undefined;
  const takeSlot = async (): Promise<boolean> => {
    // A job that cannot leave may have taken the worker's last slot meanwhile. Asking again before each sleep makes
    // this one leave instead.
    if (hasSlot === true) run?.host.returnWaitingSlot();
    hasSlot = await run?.host.takeWaitingSlot(request.slotNeed);
    return hasSlot !== false;
  };
  try {
    const ms = await permit.acquire({ ...request, host: run?.host, signal, onWait, takeSlot });
    assertWanted();
    return { ms, lacksSlot: hasSlot === false, isInstant: hasSlot === undefined };
  } finally {
    if (hasSlot === true) run?.host.returnWaitingSlot();
  }
}
