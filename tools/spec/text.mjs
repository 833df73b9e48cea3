/** Helpers shared by the TypeScript generators. */

export const HEADER = `/**
 * Generated from \`spec/\` by \`npm run generate\`. Do not edit: a test fails when this file is stale.
 */
`;

/** Converts `EXTENDM` to `Extendm`, for function names. */
export function pascal(command) {
  return command[0] + command.slice(1).toLowerCase();
}

/** A value as TypeScript source on one line. */
export function source(value) {
  if (Array.isArray(value)) return `[${value.map(source).join(", ")}]`;
  if (typeof value === "object" && value !== null) {
    const members = Object.entries(value).map(([key, member]) => `${key}: ${source(member)}`);
    return `{ ${members.join(", ")} }`;
  }
  return JSON.stringify(value);
}
