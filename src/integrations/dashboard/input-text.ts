/** Words for the arguments of a request and for what is wrong with one. No message quotes a value. */

import type { BaseIssue } from "valibot";

type Issue = BaseIssue<unknown>;

/** A name such as `maxWaiting` or `rate.max`, as the label of a field. */
export function inWords(name: string): string {
  const words = name.replace(/\.|(?=[A-Z])/g, " ").toLowerCase();
  return words.charAt(0).toUpperCase() + words.slice(1);
}

export function labelOf({ path }: Issue): string {
  return inWords(path?.map(({ key }) => String(key)).join(".") || "request");
}

export function plainMessage({ type, requirement, expected, input, issues }: Issue): string {
  const limit = Number(requirement).toLocaleString("en");
  if (type === "max_length") return `It can have at most ${limit} ${Array.isArray(input) ? "items" : "characters"}.`;
  if (type === "min_value") return `Enter ${limit} or more.`;
  if (type === "max_value") return `Enter ${limit} or less.`;
  if (type === "safe_integer") return Number.isInteger(input) ? "This number is too large." : "Enter a whole number.";
  if (type === "number") return "Enter a number.";
  if (input === undefined) return "This is required.";
  // The remaining mistakes are none that a form can make.
  return issues?.[0]?.message ?? (expected === "never" ? "This is not known." : `This must be ${expected ?? "valid"}.`);
}
