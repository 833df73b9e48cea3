/**
 * Stand-ins for a promise that has further methods, such as a query builder. A whole chain counts as one call.
 *
 * Most builders send their query only when they are awaited, but some, such as a transaction, start at once. Nothing
 * shows which kind one is, so a fault that comes before the effect also keeps the builder from being created.
 */

import { isThenable } from "../../../core/support/thenable.ts";
import { BUILDER_TEXTS, type CallText, callText } from "./call-text.ts";
import { AS_ARGUMENT, asArgument, hasTag } from "./wrap-service.ts";

/** `builder` is any thenable but a plain promise. */
export type ResultKind = "value" | "promise" | "builder";

/** What all links of a chain share. */
export interface Query {
  /** The methods, such as `execute`, that are known to send the query, because they have returned a plain promise. */
  readonly sendingMethods: Set<PropertyKey>;
  /** `start` sends the query that `text` describes, or returns the builder that sends it when it is awaited. */
  readonly send: (start: () => unknown, text: CallText) => Promise<unknown>;
  /** Called when other code takes the builder, as it does with a subquery or with one write of a transaction. */
  readonly onTaken: () => void;
  /** Wraps what ends a chain without sending it, such as a prepared statement. */
  readonly wrapResult: (value: unknown, text: CallText) => unknown;
}

export function resultKindOf(result: unknown): ResultKind {
  if (!isThenable(result)) return "value";
  return result.constructor?.name === "Promise" && Object.keys(result).length === 0 ? "promise" : "builder";
}

/** Keeps a builder's methods, and reports when its query is sent. `text` describes the chain so far. */
export function wrapBuilder(builder: object, query: Query, text: CallText): object {
  let sent: Promise<unknown> | undefined;
  const textSoFar = () => BUILDER_TEXTS.get(wrapper) ?? text;
  const taken = <Value>(value: Value): Value => {
    query.onTaken();
    return value;
  };
  const callMethod = (key: string | symbol, invoke: () => unknown, longer: CallText): unknown => {
    if (query.sendingMethods.has(key)) return query.send(invoke, longer);
    const next = invoke();
    if (next === builder) {
      BUILDER_TEXTS.set(wrapper, longer);
      return wrapper;
    }
    const kind = resultKindOf(next);
    if (kind === "builder") return wrapBuilder(next as object, query, longer);
    if (kind === "value") return isIteration(key, next) ? next : taken(query.wrapResult(next, longer));
    query.sendingMethods.add(key);
    return query.send(() => next, longer);
  };
  const wrapper: object = new Proxy(builder, {
    getPrototypeOf: () => taken(Reflect.getPrototypeOf(builder)),
    get(_, key): unknown {
      // Only calling `then` sends the query. Libraries also read it, to recognise a promise.
      if (isPromiseMethod(key)) {
        return (...args: unknown[]): unknown => {
          // A promise settles once, but another builder may send its query again each time.
          if (sent === undefined || !hasTag(builder, "Promise")) sent = query.send(() => builder, textSoFar());
          return Reflect.apply(sent[key], sent, args);
        };
      }
      const value: unknown = Reflect.get(builder, key);
      if (typeof value !== "function" || key === "constructor") return taken(value);
      return (...args: unknown[]) => {
        const invoke = (): unknown => Reflect.apply(value, builder, args.map(asArgument));
        return callMethod(key, invoke, callText(String(key), args, textSoFar()));
      };
    },
  });
  BUILDER_TEXTS.set(wrapper, text);
  AS_ARGUMENT.set(wrapper, () => taken(builder));
  return wrapper;
}

/**
 * Stands for the builder that `create` returns. Awaiting it waits for `ready`, and any other use creates it at once.
 */
export function delayedBuilder(ready: Promise<unknown>, create: () => object): object {
  const builder = new Proxy(ready, {
    get(_, key): unknown {
      if (!isPromiseMethod(key)) return Reflect.get(create(), key);
      return (...args: unknown[]): unknown => Reflect.apply(ready[key], ready.then(create), args);
    },
  });
  AS_ARGUMENT.set(builder, () => asArgument(create()));
  return builder;
}

/** Accepts any chain of methods, and rejects when it is awaited or iterated. */
export function failedBuilder(rejected: Promise<unknown>): object {
  const builder: object = new Proxy(rejected, {
    get(_, key): unknown {
      // A handler may log its query before it sends it.
      if (key === "toString" || key === Symbol.toPrimitive) return () => "[a failing query]";
      return isPromiseMethod(key) ? rejected[key].bind(rejected) : () => builder;
    },
  });
  return builder;
}

function isPromiseMethod(key: PropertyKey): key is "then" | "catch" | "finally" {
  return key === "then" || key === "catch" || key === "finally";
}

function isIteration(key: PropertyKey, result: unknown): boolean {
  return key === Symbol.asyncIterator || Symbol.asyncIterator in Object(result);
}
