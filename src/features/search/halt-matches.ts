/** Keeps workers from starting the jobs of a tag or lane while a bulk action cancels or removes them. */

import type { Logger, Timer } from "../../core/engine/ports.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { HALT_MS } from "../../protocol/shared-values.ts";
import { haltsKey } from "../../transition/store/keys.ts";
import { requestRecall } from "../command/prefetch-recall.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { checkFilter, type JobFilter } from "./job-filter.ts";
import type { ScanSource } from "./job-selector.ts";

/** A halt outlasts three late renewals. */
const RENEWAL_MS = HALT_MS / 4;

/** The holder of the halts that outlast a request. Any process may serve the next page, so they share it. */
const PAGES_HOLDER = "pages";

/** Whether a filter can match ready jobs of a tag or lane. A halt for any other would have to cover the whole queue. */
export function isHalting(filter: JobFilter): boolean {
  const { id, lane = "", tag = "" } = filter;
  return id === undefined && lane + tag !== "" && checkFilter(filter).includes("pending");
}

/**
 * Runs `action` under a halt, if the filter {@link isHalting}. While `hasNextPage` holds for its result, the halt stays
 * for the next call to renew. If none comes, it expires.
 */
export async function whileHalted<Result>(
  { engine, queue, logger }: ScanSource & { readonly logger: Logger },
  filter: JobFilter,
  action: () => Promise<Result>,
  hasNextPage?: (result: Result) => boolean,
): Promise<Result> {
  if (!isHalting(filter)) return await action();
  const { lane = "", tag = "" } = filter;
  const keys = new QueueKeys(queue);
  const { ports } = engine;
  const holder = hasNextPage ? PAGES_HOLDER : `${ports.clock.now()}:${ports.random()}`;
  const subject = [holder, bytesOf(lane), bytesOf(tag)];
  const send = (halted: "on" | "off") => engine.act("HALT", [haltsKey(keys.base), keys.base], [...subject, halted]);
  try {
    await send("on");
  } catch (error) {
    // The action stops more jobs without a halt than a rejection would.
    if (!isEchoMQError(error) || (error.code !== "permission" && error.code !== "full")) throw error;
    logger.warn(`Workers can start matching jobs during this call, because the halt was refused: ${error.message}`, {
      queue,
    });
    return await action();
  }
  let timer: Timer | undefined;
  let renewal: Promise<unknown> | undefined;
  const planRenewal = (): void => {
    timer = ports.clock.after(RENEWAL_MS, renew, { background: true });
  };
  const renew = (): void => {
    renewal = send("on").catch(() => undefined);
    planRenewal();
  };
  // A halt that cannot be ended expires.
  const end = async (halted: "on" | "off"): Promise<void> => {
    timer?.cancel();
    await renewal;
    await send(halted).catch(() => undefined);
  };
  planRenewal();
  await requestRecall(engine, keys);
  const result = await action().catch((error: unknown) => {
    // The server may be unreachable, and the caller has waited for it once already.
    void end("off");
    throw error;
  });
  await end(hasNextPage?.(result) === true ? "on" : "off");
  return result;
}
