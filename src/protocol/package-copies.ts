/**
 * Lets several copies of this package in one process work as one. Next.js, for example, bundles a copy for
 * `instrumentation` and another for routes.
 */

import { REVISION } from "./revision.generated.ts";
import { PACKAGE_VERSION } from "./version.generated.ts";

/**
 * Returns the value that all copies share under `name`, creating it on first use. Copies with different transitions
 * share nothing, because one's engine cannot run the other's commands. Nor do different versions, because the values
 * are internal objects, which any release may change.
 */
export function processWide<Value>(name: string, create: () => Value): Value {
  return acrossReleases(`${PACKAGE_VERSION}.${REVISION}.${name}`, create);
}

/** Like {@link processWide}, for a value that copies of all releases share. Its form must never change. */
export function acrossReleases<Value>(name: string, create: () => Value): Value {
  const values = globalThis as unknown as Record<symbol, Value | undefined>;
  const key = Symbol.for(`echomq.${name}`);
  if (values[key] === undefined) Object.defineProperty(values, key, { value: create(), configurable: true });
  return values[key] as Value;
}

/** Makes `instanceof type` accept instances from other copies. Subclasses keep the ordinary check. */
export function shareClass(type: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`echomq.class.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === "object" && value !== null && brand in value;
    },
  });
}
