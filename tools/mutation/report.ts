/** The report of a sample: its survivors, the score of each folder, and what the run has left out. */

import type { Mutant, Sample } from "./sample.ts";

/** The result of a mutant that has been tried. */
export interface Verdict {
  readonly isCaught: boolean;
  /** The number of tests that did not notice it. */
  readonly missed: number;
  /** The number of further tests that could, and for which there was no time. */
  readonly left: number;
}

/** How many test files have run without a mutant. The others could not catch any. */
interface FileCounts {
  readonly run: number;
  readonly total: number;
}

interface Result extends Verdict {
  readonly mutant: Mutant;
}

const CODE_LENGTH_MAX = 100;

/** Returns the report's lines. `verdicts` is keyed by ID, and a mutant without one counts as not tried. */
export function reportOf(sample: Sample, verdicts: ReadonlyMap<string, Verdict>, files: FileCounts): string[] {
  const results = sample.mutants.flatMap((mutant) => {
    const verdict = verdicts.get(mutant.id);
    return verdict === undefined ? [] : [{ mutant, ...verdict }];
  });
  const survivors = results.filter(({ isCaught }) => !isCaught).sort(byPlace);
  const untried = sample.total - results.length;
  const lines = [...survivors.map(survivorLine), ...scoreLines(results)];
  if (untried > 0)
    lines.push(`This is a sample of ${results.length} of ${sample.total} mutants, with --seed=${sample.seed}.`);
  if (survivors.length > 0 && files.run < files.total)
    lines.push(`There was time for the nearest ${files.run} of ${files.total} test files.`);
  return [...lines, `${results.length - survivors.length} caught, ${survivors.length} survived, ${untried} not tried`];
}

/** A mutant's file, line and column, as an editor counts them, and its code before and after. */
export function describeMutant({ fileName, location: { start }, original = "", replacement }: Mutant): string {
  return `${fileName}:${start.line + 1}:${start.column + 1} ${shortened(original)} → ${shortened(replacement)}`;
}

function shortened(text: string): string {
  const code = text.replaceAll(/\s+/g, " ");
  return `\`${code.length > CODE_LENGTH_MAX ? `${code.slice(0, CODE_LENGTH_MAX)}…` : code}\``;
}

function survivorLine({ mutant, missed, left }: Result): string {
  const tests = missed === 1 ? "1 test" : `${missed} tests`;
  const detail = missed === 0 ? "no test reached it" : `passed ${tests}${left > 0 ? `, no time for ${left} more` : ""}`;
  return `Survived: ${describeMutant(mutant)} (${detail})`;
}

/** The weakest folder comes first. */
function scoreLines(results: readonly Result[]): string[] {
  const folderOf = ({ mutant }: Result) => mutant.fileName.split("/").slice(0, -1).slice(0, 3).join("/");
  return [...Map.groupBy(results, folderOf)]
    .map(([folder, tried]) => {
      const caught = tried.filter(({ isCaught }) => isCaught).length;
      return { percent: Math.floor((100 * caught) / tried.length), text: `${folder}: ${caught} of ${tried.length}` };
    })
    .sort((one, other) => one.percent - other.percent)
    .map(({ percent, text }) => `${text} caught (${percent}%)`);
}

function byPlace({ mutant: one }: Result, { mutant: other }: Result): number {
  const [a, b] = [one.location.start, other.location.start];
  return one.fileName.localeCompare(other.fileName, "en") || a.line - b.line || a.column - b.column;
}
