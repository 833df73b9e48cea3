/**
 * The text of a suite's file in results/: the Markdown that it has printed, below a paragraph that names its run.
 * If only some rows were saved, the others follow under their own runs.
 */

/** The releases and the machine of a run, and the sentences on what makes it less reliable. */
export interface Run {
  readonly run: string;
  readonly caveats: readonly string[];
}

/** What one run has printed. */
export interface Output extends Run {
  readonly text: string;
}

const START = "Measured with ";

export function parseOutputs(file: string): Output[] {
  const [, ...parts] = file.split(new RegExp(`^${START}`, "m"));
  return parts.map((part) => {
    const [head = "", ...blocks] = part.trim().split("\n\n");
    const [run = "", ...caveats] = head.split("\n");
    return { run: run.replace(/\.$/, ""), caveats, text: blocks.join("\n\n") };
  });
}

export function formatOutputs(outputs: readonly Output[]): string {
  const format = ({ run, caveats, text }: Output) =>
    `${[`${START}${run}.`, ...caveats].join("\n")}\n\n${text.trim()}\n`;
  return outputs.map(format).join("\n");
}

export function cellsOf(line: string): string[] {
  const cells = line.split("|").slice(1, -1);
  return cells.map((cell) => cell.trim());
}

/** The rows of all tables in a text, each with its cells by heading. `label` is the first cell. */
export function rowsOf(text: string): { label: string; line: string; cells: Record<string, string | undefined> }[] {
  return text.split("\n\n").flatMap((block) => {
    const [head = "", , ...lines] = block.startsWith("|") ? block.trim().split("\n") : [];
    return lines.map((line) => {
      const cells = cellsOf(line);
      return {
        label: cells[0] ?? "",
        line,
        cells: Object.fromEntries(cellsOf(head).map((name, at) => [name, cells[at]])),
      };
    });
  });
}

/** Returns the text without the table rows that fail `isKept`. */
export function filterRows(text: string, isKept: (row: ReturnType<typeof rowsOf>[number]) => boolean): string {
  const dropped = new Set(rowsOf(text).flatMap((row) => (isKept(row) ? [] : row.line)));
  const lines = text.split("\n");
  return lines.filter((line) => !dropped.has(line)).join("\n");
}

/** Puts a run of some rows first. The other rows stay under the runs that they came from. */
export function mergeOutputs(latest: Output, earlier: readonly Output[]): Output[] {
  const replaced = new Set(rowsOf(latest.text).map(({ label }) => label));
  const rest = earlier.map((each) => ({ ...each, text: filterRows(each.text, ({ label }) => !replaced.has(label)) }));
  return [latest, ...rest].filter(({ text }) => rowsOf(text).length > 0);
}
