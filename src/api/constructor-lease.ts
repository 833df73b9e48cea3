/** Connects a public class without leaking the connection if its constructor throws. */

import type { EngineLease } from "../core/support/engine-lease.ts";
import { connect } from "../runtime/connection/connect.ts";
import type { ConnectOptions } from "../runtime/connection/connection-input.ts";
import type { Connected } from "./connected.ts";

/**
 * Returns a lease that releases itself in the next microtask unless `keep` has been called. A function cannot wrap
 * `super()` in a `try`, so constructors call `keep` after it.
 */
export function constructorLease(
  options: (Connected & Pick<ConnectOptions, "logger">) | undefined,
  durability?: ConnectOptions["durability"],
): { readonly lease: EngineLease; readonly keep: () => void } {
  const lease = connect(options?.connection, { durability, logger: options?.logger });
  let isKept = false;
  void Promise.resolve().then(() => (isKept ? undefined : lease.release()));
  return {
    lease,
    keep: () => {
      isKept = true;
    },
  };
}
