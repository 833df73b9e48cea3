/** Finds what an operator has changed in a form, so that saving it does not overwrite a colleague's other changes. */

/** The fields of `entered` that differ from `shown`. Nested values must have their keys in the same order. */
export function changedFields<Values extends object>(shown: Record<keyof Values, unknown>, entered: Values) {
  return Object.fromEntries(
    Object.entries(entered).filter(
      ([name, value]) => JSON.stringify(value) !== JSON.stringify(shown[name as keyof Values]),
    ),
  ) as Partial<Values>;
}
