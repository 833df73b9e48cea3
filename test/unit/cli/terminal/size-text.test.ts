/** Sizes keep three digits, also where they round up to the next unit. */

import { expect, it } from "vitest";
import { sizeText } from "../../../../src/cli/terminal/size-text.ts";

it.each([
  [999, "999 B"],
  [1000, "1.00 kB"],
  [9994, "9.99 kB"],
  [9995, "10.0 kB"],
  [99_949, "99.9 kB"],
  [99_950, "100 kB"],
  [999_499, "999 kB"],
  [999_500, "1.00 MB"],
  [2e18, "2000 PB"],
])("%d bytes are shown as %s", (bytes, text) => {
  expect(sizeText(bytes)).toBe(text);
});
