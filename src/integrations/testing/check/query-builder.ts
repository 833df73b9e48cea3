/** Stand-ins for a promise that has further methods, such as a query builder. A whole chain counts as one call. */

import { isThenable } from "../../../core/support/thenable.ts";

/** `builder` is any thenable but a plain promise. */
export type ResultKind = "value" | "promise" | "builder";

export function resultKindOf(result: unknown): ResultKind {
  if (!isThenable(result)) return "value";
  return result.constructor.name === "Promise" && Object.keys(result).length === 0 ? "promise" : "builder";
}

/** Keeps a builder's methods, and calls `start` with the link of its chain that the caller awaits. */
export function whenAwaited(builder: object, start: (link: unknown) => Promise<unknown>): object {
  let started: Promise<unknown> | undefined;
  return new Proxy(builder, {
    get(_, key): unknown {
      if (key === "then" || key === "catch" || key === "finally") {
        started ??= start(builder);
        return started[key].bind(started);
      }
      const value: unknown = Reflect.get(builder, key);
      if (typeof value !== "function" || key === "constructor") return value;
      return (...args: unknown[]) => {
        const next: unknown = Reflect.apply(value, builder, args);
        return isThenable(next) ? whenAwaited(next, start) : next;
      };
    },
  });
}

/** Accepts any chain of methods, and rejects when it is awaited or iterated. */
export function failedBuilder(rejected: Promise<unknown>): object {
  const builder: object = new Proxy(rejected, {
    get(_, key): unknown {
      if (key === "then" || key === "catch" || key === "finally") return rejected[key].bind(rejected);
      return () => builder;
    },
  });
  return builder;
}
