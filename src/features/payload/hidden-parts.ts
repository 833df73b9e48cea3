/**
 * Finds what JSON would not see of an object: getters of its class, properties that are not enumerable, named
 * properties of an array, and internal slots.
 *
 * It calls no getter, because one may throw, consume a stream or send a query.
 */

import { isGuarded } from "./lost-parts.ts";

/** The longest array whose named properties are found. That takes a copy of its items or of its keys. */
const ITEMS_MAX = 100_000;

/** The use of a private field, but not the call of a private method. Only a class's source shows that it has one. */
const PRIVATE_FIELD = /\bthis\.#[\w$]+(?![\w$(])/;

/** What the instances of a class have in common. */
interface ClassParts {
  readonly getters: readonly string[];
  readonly hasPrivateFields: boolean;
}

const NO_PARTS: ClassParts = { getters: [], hasPrivateFields: false };

/** Filled by {@link partsOf}, by prototype. */
const classes = new WeakMap<object, ClassParts>();

/** Returns the names of the properties that an object has and JSON does not read, except methods. */
export function hiddenNames(object: object): string[] {
  const inherited = partsOf(Reflect.getPrototypeOf(object)).getters.filter((name) => !Object.hasOwn(object, name));
  const isArray = Array.isArray(object);
  if (isArray && !mayHaveNames(object)) return inherited;
  // The indexes of an array come first, and then its length.
  const names = Object.getOwnPropertyNames(object);
  const own = names.slice(isArray ? names.indexOf("length") + 1 : 0).filter((name) => {
    const property: TypedPropertyDescriptor<unknown> = Object.getOwnPropertyDescriptor(object, name) ?? {};
    if (property.enumerable === true && !isArray) return false;
    return property.get !== undefined || (property.value !== undefined && typeof property.value !== "function");
  });
  return [...own, ...inherited];
}

/** Whether an array may have more than its items. Database clients put the number of changed rows there. */
export function mayHaveNames(array: readonly unknown[]): boolean {
  if (isGuarded(array)) return true;
  if (array.length > ITEMS_MAX) return false;
  return Reflect.getPrototypeOf(array) !== Array.prototype || Object.values(array).length > array.length;
}

/** Whether an object has contents, and JSON would read none of them, as with a `Response` or an iterator. */
export function isOpaque(object: object): boolean {
  if (Array.isArray(object) || Object.keys(object).length > 0) return false;
  if (Object.prototype.toString.call(object) !== "[object Object]") return true;
  return partsOf(Reflect.getPrototypeOf(object)).hasPrivateFields;
}

/** Whether an object's class adds nothing but methods to its own properties. */
export function isPlainInstance(object: object): boolean {
  const { getters, hasPrivateFields } = partsOf(Reflect.getPrototypeOf(object));
  if (getters.length > 0 || hasPrivateFields || "toJSON" in object || object instanceof Error) return false;
  return Object.prototype.toString.call(object) === "[object Object]";
}

/**
 * Whether this is a class instance's `_property` with a function at any depth: a library's own machinery, such as
 * `_types` in what `pool.query` of `pg` returns.
 *
 * The rule is narrow on purpose. If every function were left out, an axios response could be stored, and with it its
 * request's `Authorization` header. And `{ amount: cart.total }`, with a forgotten call, would lose its amount.
 */
export function isInternalProperty(owner: object, key: string, value: unknown): boolean {
  return key.startsWith("_") && !isContainer(owner) && holdsFunction(value);
}

function holdsFunction(root: unknown): boolean {
  const values = new Set([root]);
  for (const value of values) {
    if (typeof value === "function") return true;
    // An object with `toJSON`, such as a decimal number, has chosen what is stored.
    if (typeof value !== "object" || value === null || typeof Reflect.get(value, "toJSON") === "function") continue;
    for (const member of Object.values(value)) if (member === Object(member)) values.add(member);
  }
  return false;
}

/** Whether a value is an array or a plain object, of any realm. */
export function isContainer(value: unknown): value is Record<string, unknown> {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Reflect.getPrototypeOf(value);
  return Array.isArray(value) || prototype === null || Reflect.getPrototypeOf(prototype) === null;
}

function partsOf(prototype: object | null): ClassParts {
  const parent = prototype && Reflect.getPrototypeOf(prototype);
  // The last prototype is the `Object.prototype` of some realm.
  if (prototype === null || parent === null) return NO_PARTS;
  const known = classes.get(prototype);
  if (known !== undefined) return known;
  const properties = Object.getOwnPropertyDescriptors(prototype);
  const maker: unknown = Object.getOwnPropertyDescriptor(prototype, "constructor")?.value;
  const inherited = partsOf(parent);
  const parts = {
    getters: [...Object.keys(properties).filter((name) => properties[name]?.get !== undefined), ...inherited.getters],
    hasPrivateFields:
      inherited.hasPrivateFields ||
      (typeof maker === "function" && PRIVATE_FIELD.test(Function.prototype.toString.call(maker))),
  };
  classes.set(prototype, parts);
  return parts;
}
