/** The Node.js flags of a sandbox. */

/** Flags that select the parent's program or debugger port. */
const PARENT_ONLY = /^(?:-e|-p|-pe|--eval|--print|--input-type|--(?:inspect|test|watch)[\w-]*)(?:=|$)/;

/** Overrides `--max-old-space-size` wherever it appears. */
const HEAP_PERCENTAGE = /^"?--max[-_]old[-_]space[-_]size[-_]percentage\b/;

/** One word of `NODE_OPTIONS`, with its double quotes. */
const WORD = /(?:"(?:\\.|[^"\\])*"|[^ "])+/g;

/** The flags of the worker that also apply to a sandbox. */
export function inheritedFlags(execArgv: readonly string[]): string[] {
  return without(PARENT_ONLY, execArgv);
}

/** Returns the `fork` options under which the heap limit holds. */
export function withHeapLimit(
  execArgv: readonly string[],
  env: NodeJS.ProcessEnv,
  heapLimitMb: number | undefined,
): { execArgv: string[]; env: NodeJS.ProcessEnv } {
  if (heapLimitMb === undefined) return { execArgv: [...execArgv], env };
  const { NODE_OPTIONS: options } = env;
  return {
    execArgv: [...without(HEAP_PERCENTAGE, execArgv), `--max-old-space-size=${heapLimitMb}`],
    env: { ...env, NODE_OPTIONS: options && without(HEAP_PERCENTAGE, options.match(WORD) ?? []).join(" ") },
  };
}

function without(flag: RegExp, words: readonly string[]): string[] {
  let isKept = true;
  return words.filter((word) => {
    // Any other word is the value of the preceding flag.
    if (/^"?-/.test(word)) isKept = !flag.test(word);
    return isKept;
  });
}
