/** The released modules lose their docstrings and nothing else. */

import { expect, it } from "vitest";
import { withoutDocstrings } from "../../../scripts/release/without-docstrings.mjs";

it("removes docstrings, also after text that is not ASCII", () => {
  const code = '/**\n * Zoë…\n */\nexport class A {\n  b = "😀";\n  /** A field. */\n  c = 1;\n}\n';
  expect(withoutDocstrings(code)).toBe('export class A {\n  b = "😀";\n  c = 1;\n}\n');
});

it("keeps annotations, other comments and the contents of strings", () => {
  const code = "// Why.\nconst a = /** @__PURE__ */ f(`\n/** Text. */\n`);\n";
  expect(withoutDocstrings(code)).toBe(code);
});
