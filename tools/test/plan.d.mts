/** Types of `plan.mjs`. */

interface Plan {
  readonly steps: string[];
  readonly runs: { readonly filters: string[]; readonly tagsFilter?: string }[];
}

export function planOf(root: string, args: readonly string[]): Plan;
