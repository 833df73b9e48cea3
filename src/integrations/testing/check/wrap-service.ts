/**
 * Wraps a fake in a proxy that reports each call of it, of its methods and of its nested objects' methods. What a call
 * returns can be wrapped in turn, because many clients do their work on a connection or a collection.
 */

export interface WrappedCall {
  /** Such as `stripe.charges.create`. */
  readonly path: string;
  readonly method: object;
  readonly self: object | undefined;
  readonly args: readonly unknown[];
  /** Whether the method belongs to what an earlier call has returned. */
  readonly isOnResult: boolean;
  readonly invoke: () => unknown;
  /** Wraps what this call has returned, if that has methods. */
  readonly wrapResult: (value: unknown) => unknown;
}

interface Wrapping {
  readonly path: string;
  readonly onCall: (call: WrappedCall) => unknown;
  /** The wrapper of each result, so that an object that is returned twice is still equal to itself. */
  readonly results: WeakMap<object, object>;
  /** The unwrapped `this` of a method, so that it can use private fields, and its own calls are not reported. */
  readonly self?: object | undefined;
  /** For a result, the first call of its chain. Paths leave out the others, so a loop over pages has one place. */
  readonly origin?: string;
}

/** How deep plain objects are searched for a method. */
const DEPTH_MAX = 8;

/** What a fake receives in place of each wrapper: its own result unwrapped, and a service as it is. */
const AS_ARGUMENT = new WeakMap<object, object>();

export function wrapService<Fake extends object>(fake: Fake, wrapping: Wrapping): Fake {
  const { path, onCall, self, origin } = wrapping;
  // A proxy cannot replace the members of a frozen target.
  const isFrozen = typeof fake === "object" && Object.isFrozen(fake);
  const target = isFrozen ? (Object.setPrototypeOf({ ...fake }, Reflect.getPrototypeOf(fake)) as Fake) : fake;
  const wrapper = new Proxy(target, {
    apply: (method, given, args) =>
      onCall({
        path,
        method,
        self,
        args,
        isOnResult: origin !== undefined,
        invoke: (): unknown => Reflect.apply(method as () => unknown, self ?? given, args.map(asArgument)),
        wrapResult: (value) => wrapResult(value, wrapping),
      }),
    get(_, key) {
      const value: unknown = Reflect.get(fake, key);
      const own = Reflect.getOwnPropertyDescriptor(target, key);
      if (key in Object.prototype || (own?.configurable === false && own.writable === false)) return value;
      // `call`, `apply` and `bind` must reach the wrapper, and a mock function's records are the test's.
      if (typeof fake === "function" && (key in Function.prototype || key === "mock")) return value;
      if (!hasMethods(value, DEPTH_MAX)) return value;
      return wrapService(value, { ...wrapping, path: `${origin ?? path}.${String(key)}`, self: fake });
    },
    set: (_, key, value) => Reflect.set(fake, key, value),
  });
  AS_ARGUMENT.set(wrapper, origin === undefined ? wrapper : fake);
  return wrapper;
}

/** Unlike `instanceof`, this also works across realms, as under Jest. */
export function hasTag(value: unknown, tag: string): boolean {
  return Object.prototype.toString.call(value) === `[object ${tag}]`;
}

function asArgument(value: unknown): unknown {
  return AS_ARGUMENT.get(value as object) ?? value;
}

function wrapResult(value: unknown, wrapping: Wrapping): unknown {
  if (!hasMethods(value, 1) || AS_ARGUMENT.has(value)) return value;
  const { results, path, origin = path } = wrapping;
  const wrapper = results.get(value) ?? wrapService(value, { ...wrapping, origin, self: undefined });
  results.set(value, wrapper);
  return wrapper;
}

/** False for data, which includes arrays, maps and dates. */
function hasMethods(value: unknown, depth: number): value is object {
  if (typeof value === "function") return true;
  if (depth === 0 || !(hasTag(value, "Object") || hasTag(value, "Module"))) return false;
  const parent = Reflect.getPrototypeOf(value as object);
  if (parent !== null && Reflect.getPrototypeOf(parent) !== null) return true;
  return Object.values(value as object).some((each) => hasMethods(each, depth - 1));
}
