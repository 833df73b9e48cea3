/** Makes chosen calls of any engine fail before they reach it. */

import type { Engine, Reply } from "../../src/core/engine/engine.ts";

/** `act` runs a protocol command such as `ADMIT`, and `command` a plain one such as `HGET`. */
type Method = "act" | "command";

interface Failure<Name extends Method> {
  readonly error: Error;
  /** Gets the arguments of each call, and returns whether it fails. By default all do. */
  readonly only?: (...call: Parameters<Engine[Name]>) => boolean;
  /** How many of those calls fail. By default there is no limit. */
  readonly times?: number;
}

/** Returns a function that ends the failure. If several failures match a call, the latest applies. */
export function failCalls<Name extends Method>(
  engine: Pick<Engine, Name>,
  method: Name,
  failure: Failure<Name>,
): () => void {
  const { error, only = () => true } = failure;
  let left = failure.times ?? Number.POSITIVE_INFINITY;
  const send = engine[method];
  const failing = (...call: Parameters<Engine[Name]>): Promise<Reply> =>
    only(...call) && left-- > 0 ? Promise.reject(error) : (Reflect.apply(send, engine, call) as Promise<Reply>);
  Object.assign(engine, { [method]: failing });
  return () => {
    left = 0;
  };
}
