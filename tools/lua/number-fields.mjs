/**
 * Replaces field names with positions, because Lua builds an array in half the time of a table with named fields.
 *
 * A name gets the same position in every object, so no type information is needed. This relies on two rules of the
 * subset: an object's literal sets all its fields, and only dictionaries are indexed by computed text.
 */

import { contains, literal, mapChildren } from "./parse.mjs";

/** Fields that the server sets or reads. */
const SERVER_FIELDS = new Set(["ok", "err"]);

const isNamed = ({ name }) => /^\w+$/.test(name) && !SERVER_FIELDS.has(name);

/** Returns syntax trees, in the same order, that use positions instead of field names. */
export function numberFields(trees) {
  const positions = assignPositions(trees);
  const rewrite = (original) => {
    const node = mapChildren(original, rewrite);
    if (node.type === "table" && node.items.some(isNamed)) return { ...node, items: arranged(node.items, positions) };
    // The compiler writes `a.b.c += 1` as `local object, key = a.b, "c"`, and then uses `object[key]`.
    const key = node.type === "local" && node.values.length === 2 ? node.values[1].text?.slice(1, -1) : undefined;
    if (positions.has(key)) return { ...node, values: [node.values[0], literal(`${positions.get(key)}`)] };
    if (node.type !== "field" || node.object.type === "global" || !positions.has(node.name)) return node;
    return { type: "index", object: node.object, key: literal(`${positions.get(node.name)}`) };
  };
  return trees.map(rewrite);
}

/** Gives each name the lowest position that is free in all its objects, starting with the most widely used names. */
function assignPositions(trees) {
  const objectsOf = new Map();
  contains(trees, (node) => {
    const names = node.type === "table" ? node.items.filter(isNamed).map(({ name }) => name) : [];
    for (const name of names) objectsOf.set(name, [...(objectsOf.get(name) ?? []), names]);
    return false;
  });
  const positions = new Map();
  for (const [name, objects] of [...objectsOf].sort((one, other) => other[1].length - one[1].length)) {
    const taken = new Set(objects.flat().map((other) => positions.get(other)));
    let position = 1;
    while (taken.has(position)) position += 1;
    positions.set(name, position);
  }
  return positions;
}

/** Orders the items of a literal by position. If one calls a function, their order matters and stays. */
function arranged(items, positions) {
  if (contains(items, (node) => node.type === "call")) {
    return items.map((item) => (isNamed(item) ? { ...item, name: `[${positions.get(item.name)}]` } : item));
  }
  const slots = [];
  for (const { name, value } of items.filter(isNamed)) slots[positions.get(name) - 1] = value;
  const listed = Array.from(slots, (value = literal("nil")) => ({ type: "item", name: "", value }));
  return [...listed, ...items.filter((item) => !isNamed(item))];
}
