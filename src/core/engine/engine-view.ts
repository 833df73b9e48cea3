/** Gives some users of a shared engine a member that the others do not see. */

import type { Engine } from "./engine.ts";

/** Returns a view of `engine` in which one member is replaced or added. */
export function withMember(engine: Engine, member: keyof Engine | symbol, replacement: unknown): Engine {
  return new Proxy(engine, {
    get(target, name) {
      if (name === member) return replacement;
      const value: unknown = Reflect.get(target, name);
      // An engine's methods use private fields, which the proxy does not have.
      return typeof value === "function" ? (value.bind(target) as unknown) : value;
    },
  });
}
