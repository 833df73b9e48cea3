/** Finds the code that a test runs, so that a page's promises can be compared with its assertions. */

import { posix } from "node:path";
import { parseSync, Visitor } from "vite";
import { readText, trackedFiles } from "../tidy/repository.ts";

const FILES = new Set(trackedFiles());

/** The tests and groups of a file, except those that are skipped or unwritten. A head has the title and any table. */
function testsOf(path: string): { head: string; body: string }[] {
  const text = readText(path);
  const tests: { head: string; body: string }[] = [];
  new Visitor({
    CallExpression({ start, end, arguments: [title, body] }) {
      if (title === undefined || body === undefined) return;
      const head = text.slice(start, title.end);
      if (/^(?:it|test|describe)\b(?!\.(?:skip|todo)\b)/.test(head))
        tests.push({ head, body: text.slice(title.end, end) });
    },
  }).visit(parseSync(path, text).program);
  return tests;
}

/** The top-level functions of a file and of the files beside it that it imports. */
function helpersOf(path: string): { name: string; code: string }[] {
  const text = readText(path);
  const imported = [...text.matchAll(/ from "(\.\/[^"]+)"/g)].map(([, file = ""]) => posix.join(path, "..", file));
  return [text, ...imported.map((file) => readText(file))]
    .flatMap((source) => [...source.matchAll(/^(?:export )?(?:async )?function (\w+)[\s\S]*?^\}$/gm)])
    .map(([code, name = ""]) => ({ name, code }));
}

/**
 * Returns the code of the tests whose title includes `title`, with the functions that they call. `file` is a path in
 * `test/` without its suffix. The result is empty if no such test runs.
 */
export function testCode(file: string, title: string): string {
  const paths = [`test/${file}.test.ts`, `test/${file}.long.test.ts`].filter((path) => FILES.has(path));
  const parts = paths.flatMap((path) => {
    const code = testsOf(path)
      .flatMap(({ head, body }) => (head.includes(title) ? [body] : []))
      .join("\n");
    return [code, ...helpersOf(path).flatMap((helper) => (code.includes(`${helper.name}(`) ? [helper.code] : []))];
  });
  return parts.join("\n");
}
