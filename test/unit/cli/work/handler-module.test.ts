/** Handlers of modules of every make, and modules that are none. */

import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, it } from "vitest";
import { loadHandler } from "../../../../src/cli/work/handler-module.ts";
import { tempFolder } from "../../../support/temp-folder.ts";

function moduleOf(name: string, text: string): string {
  return join(tempFolder({ [name]: text }), name);
}

describe("loadHandler", () => {
  it.each([
    ["a.mjs", "export default () => 7;"],
    ["a.cjs", "module.exports = () => 7;"],
    ["b.cjs", "Object.defineProperty(exports, '__esModule', { value: true }); exports.default = () => 7;"],
  ])("loads the default export of %s", async (name, text) => {
    const handler = await loadHandler(moduleOf(name, text));
    expect(typeof handler === "function" && handler()).toBe(7);
  });

  it.each([
    ["a.mjs", "export default { welcome: () => 7, default: () => 8 };", ["welcome", "default"]],
    ["a.cjs", "module.exports = { default: () => 7 };", ["default"]],
    ["b.cjs", "exports.__esModule = true; exports.default = { welcome: () => 7 };", ["welcome"]],
  ])("loads an object of handlers by job name from %s with %j", async (name, text, names) => {
    expect(Object.keys(await loadHandler(moduleOf(name, text)))).toEqual(names);
  });

  it.each([
    ["a.mjs", "export const handler = () => 7;", "has no function as its default export"],
    ["a.mjs", "export default 7;", "has no function as its default export"],
    ["a.mjs", "export default { welcome: 7 };", 'The handler of "welcome" must be a function'],
    ["a.mjs", "export default {};", "this object has none"],
    ["a.mjs", "throw new Error('no database');", "no database"],
    ["a.mjs", "export default (", "cannot be loaded: "],
  ])("rejects %s with %j and says why", async (name, text, why) => {
    const failure = { code: "bad_module", kind: "failed", message: expect.stringContaining(why) };
    await expect(loadHandler(moduleOf(name, text))).rejects.toMatchObject(failure);
  });

  it("accepts a file: URL, and rejects a folder", async () => {
    const path = moduleOf("a.mjs", "export default () => 7;");
    expect(await loadHandler(pathToFileURL(path).href)).toBeTypeOf("function");
    await expect(loadHandler(dirname(path))).rejects.toThrow("is a folder");
  });

  it("rejects a path that does not exist", async () => {
    await expect(loadHandler("./nowhere.mjs")).rejects.toMatchObject({
      code: "bad_module",
      message: "the module ./nowhere.mjs does not exist; specify the path of a file",
    });
  });
});
