/**
 * Maps the types of the transition subset to Rust.
 *
 * An operation allocates in its own arena and passes references, so every Rust type is `Copy`. Objects and lists are
 * shared, as in TypeScript.
 */

import { ts } from "../lua/typescript.ts";

export const TEXT = { kind: "text" };
export const INT = { kind: "int" };
export const BOOL = { kind: "bool" };
/** An argument or reply: a string, a number, a list or nil. */
export const VALUE = { kind: "value" };
export const UNIT = { kind: "unit" };
/** The literal `false` or `undefined`: no value. */
export const ABSENT = { kind: "absent" };
export const NEVER = { kind: "never" };
export const SERVER = { kind: "server" };

export const opt = (of) => ({ kind: "opt", of });
export const list = (of) => ({ kind: "list", of });
export const dict = (of) => ({ kind: "dict", of });
export const tuple = (items) => ({ kind: "tuple", items });
export const struct = (name, declaration) => ({ kind: "struct", name, declaration });

/** Returns a string that is equal for equal types. */
export function keyOf(type) {
  if (type.of) return `${type.kind}<${keyOf(type.of)}>`;
  if (type.items) return `(${type.items.map(keyOf).join(",")})`;
  return type.kind === "struct" ? type.name : type.kind;
}

export const same = (a, b) => keyOf(a) === keyOf(b);

/** Returns a type's Rust source. */
export function rustType(type) {
  switch (type.kind) {
    case "text":
      return "Text<'a>";
    case "int":
      return "i64";
    case "bool":
      return "bool";
    case "value":
      return "Value<'a>";
    case "unit":
      return "()";
    case "opt":
      return `Option<${rustType(type.of)}>`;
    case "list":
      return `List<'a, ${rustType(type.of)}>`;
    case "dict":
      return `Dict<'a, ${rustType(type.of)}>`;
    case "struct":
      return `&'a ${type.name}<'a>`;
    case "tuple":
      return `(${type.items.map(rustType).join(", ")})`;
    default:
      throw new Error(`no Rust type for ${keyOf(type)}`);
  }
}

/** Derives a union's type from its members. */
function unionOf(parts) {
  const kinds = new Map(parts.map((part) => [keyOf(part), part]));
  const isAbsent = kinds.delete("absent");
  if (kinds.size === 0) return ABSENT;
  if (kinds.size > 1) return VALUE;
  const [only] = kinds.values();
  // Both `true | false` and `true` alone are booleans.
  if (only.kind === "bool" || only.kind === "value") return only;
  return isAbsent ? opt(only) : only;
}

/** Reads the types of a program. */
export function typeReader(checker) {
  function typeOf(type) {
    const flags = type.flags;
    if (flags & ts.TypeFlags.StringLike) return TEXT;
    if (flags & ts.TypeFlags.NumberLike) return INT;
    if (flags & ts.TypeFlags.BooleanLiteral) return type.intrinsicName === "false" ? ABSENT : BOOL;
    if (flags & ts.TypeFlags.Boolean) return BOOL;
    if (flags & ts.TypeFlags.Undefined) return ABSENT;
    if (flags & (ts.TypeFlags.Void | ts.TypeFlags.Unknown)) return UNIT;
    if (flags & ts.TypeFlags.Never) return NEVER;
    if (type.isUnion()) {
      // Replies can be nested, so this type is recursive.
      if (type.types.some((part) => part.symbol?.name === "ErrorReply")) return VALUE;
      return unionOf(type.types.map(typeOf));
    }
    return objectOf(type);
  }

  function objectOf(type) {
    if (checker.isTupleType(type)) return tuple(checker.getTypeArguments(type).map(typeOf));
    if (checker.isArrayType(type)) return list(typeOf(checker.getTypeArguments(type)[0]));
    const index = checker.getIndexTypeOfType(type, ts.IndexKind.String);
    if (index) return dict(typeOf(index));
    const name = type.symbol?.name;
    if (name === "ErrorReply") return VALUE;
    if (name === "Server") return SERVER;
    const declaration = type.symbol?.declarations?.find(ts.isInterfaceDeclaration);
    if (declaration) return struct(name, declaration);
    throw new Error(`no type for ${checker.typeToString(type)}`);
  }

  return typeOf;
}
