/** What the Lua and Rust compilers get in place of `push`, destructuring and layouts, and which forms are refused. */

import { describe, expect, it } from "vitest";
import { layout } from "../../../src/transition/layout.ts";
import { lowered } from "../../../tools/lowering/lower.ts";

const FILES: Record<string, string> = {
  "/store/due.ts": 'export const DUE = layout(["state", "group"]);',
  "/logic/resume.ts":
    'import { DUE } from "../store/due.ts";\nexport const MORE = layout([...DUE.all, "steps"]);\nexport const MAX = 1;',
};

const lower = (text: string) => lowered("/logic/rule.ts", text, (path) => FILES[path]);
const inFunction = (body: string) => lower(`function f() { ${body} }`).slice("function f() { ".length, -" }".length);

describe("push", () => {
  it.each([
    ["ids.push(id);", "ids[ids.length] = id;"],
    ["run.ids.push(f(a, b));", "run.ids[run.ids.length] = f(a, b);"],
    ["ids.push(a, b);", "ids[ids.length] = a; ids[ids.length] = b;"],
    ["if (c) ids.push(a); else g();", "if (c) ids[ids.length] = a; else g();"],
    ["if (c) ids.push(a, b); else g();", "if (c) { ids[ids.length] = a; ids[ids.length] = b; } else g();"],
    ["ids.push(f(ids.length));", "ids[ids.length] = f(ids.length);"],
  ])("%s becomes %s", (source, code) => {
    expect(inFunction(source)).toBe(code);
  });

  it.each([
    ["const n = ids.push(a);", "as a statement"],
    ["lists[i].push(a);", "Give the list a name"],
    ["ids.push(...more);", "in a loop"],
    ["ids.push();", "List the items"],
    ["ids.push(fill(ids));", "variable of its own"],
    ["ids.push(a, ids.length);", "variable of its own"],
  ])("%s is refused", (source, advice) => {
    expect(() => inFunction(source)).toThrow(advice);
  });
});

describe("a pattern", () => {
  it.each([
    ["const [a, b] = read(); g(b, a);", "const aAndOthers = read(); g(aAndOthers[1], aAndOthers[0]);"],
    ["const [, b] = read(); return { b };", "const bAndOthers = read(); return { b: bAndOthers[1] };"],
    ["const [a] = read(); return { a: x.a };", "const aAndOthers = read(); return { a: x.a };"],
    ["{ const [a] = read(); g(a); } g(a);", "{ const aAndOthers = read(); g(aAndOthers[0]); } g(a);"],
    ["const [a] = c ? [0] : read(); l.push(a);", "const aAndOthers = c ? [0] : read(); l[l.length] = aAndOthers[0];"],
  ])("%s becomes %s", (source, code) => {
    expect(inFunction(source)).toBe(code);
  });

  it.each([
    ["let [a] = read();", "const statement"],
    ["for (const [a] of read()) g(a);", "const statement"],
    ["function g([a]) {}", "const statement"],
    ["[a, b] = read();", "const declaration"],
    ["const { a } = read();", "one by one"],
    ["const [a = 1] = read();", "plain names"],
    ["const [a, ...b] = read();", "plain names"],
    ["const [[a]] = read();", "plain names"],
    ["const [a] = list;", "new list"],
    ["const [a] = c ? read() : list;", "new list"],
    ["const [a] = c ? list : read();", "new list"],
    ["const [a] = read(); for (const a of list) g(a);", "hides a name"],
    ["const [a] = read(); { const [a] = read(); }", "hides a name"],
  ])("%s is refused", (source, advice) => {
    expect(() => inFunction(source)).toThrow(advice);
  });
});

describe("a layout", () => {
  const JOB = layout(["state", "group"]);
  const declaration = 'const JOB = layout(["state", "group"]);';

  it.each([
    ["JOB.state", JOB.state],
    ["JOB.group", JOB.group],
    ["JOB.all", JOB.all],
    ["JOB.all.length", JOB.all.length],
    ['["id", ...JOB.all]', ["id", ...JOB.all]],
  ])("%s becomes its value in the embedded engine", (source, value) => {
    expect(JSON.parse(lower(`${declaration}(${source})`).slice(1, -1))).toEqual(value);
  });

  it("is found through imports, which keep their other names", () => {
    const imports = 'import { layout } from "../layout.ts";import { MAX, MORE as JOB } from "./resume.ts";';
    expect(lower(`${imports}g(JOB.steps, MAX);`)).toBe('import { MAX } from "./resume.ts";g(2, MAX);');
  });

  it.each([
    ["g(JOB.lane);", 'The names of JOB are "state", "group"'],
    ["g(JOB);", "no value"],
    ["g(JOB[name]);", "no value"],
    ["g(JOB.all.join());", "only a length"],
    ['function f() { const A = layout(["a"]); }', "top-level constant"],
    ["const A = layout(names);", "string literals"],
    ["const A = layout([NAME]);", "string literals"],
    ['const A = layout([...JOB.all, "state"]);', "distinct"],
    ['const A = layout(["all"]);', "reserved"],
    ['const a = layout(["a"]);', "in capitals"],
  ])("%s is refused", (source, advice) => {
    expect(() => lower(declaration + source)).toThrow(advice);
  });
});

it("every line keeps its number, which an error gives with the code", () => {
  const source = 'const A = layout([\n"a",\n]);\nfunction f() {\nl.push(\na,\nb,\n);\nconst [\nc,\n] = g();\nLAST\n}';
  expect(lower(source).split("\n").indexOf("LAST")).toBe(11);
  expect(() => lower(source.replace("LAST", "g(A.b);"))).toThrow("/logic/rule.ts:12: cannot compile `A.b`.");
});
