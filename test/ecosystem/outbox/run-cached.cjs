/**
 * Runs a CommonJS bundle with a V8 code cache, because compiling is most of a short-lived process's work.
 *
 * Usage: `node run-cached.cjs BUNDLE ROLE ...`. The bundle emits `warm` on `process` once its usual code has run.
 */

const { existsSync, readFileSync, renameSync, writeFileSync } = require("node:fs");
const { wrap } = require("node:module");
const { dirname } = require("node:path");
const { Script } = require("node:vm");

const [bundle, role] = process.argv.slice(2);
const cache = `${bundle}.${role}.cache`;
const cachedData = existsSync(cache) ? readFileSync(cache) : undefined;
const ascii = `${bundle}.${role}.ascii`;
// Decoding the bundle as UTF-8 at every start is slow.
const escaped = (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`;
if (cachedData === undefined)
  writeFileSync(ascii, wrap(readFileSync(bundle, "utf8")).replace(/[\u0080-\uffff]/g, escaped));
const script = new Script(readFileSync(ascii, "latin1"), { filename: bundle, cachedData });
if (cachedData === undefined) {
  process.once("warm", () => {
    // The process can be killed in the middle of the write.
    writeFileSync(`${cache}.part`, script.createCachedData());
    renameSync(`${cache}.part`, cache);
  });
}
script.runInThisContext()(exports, require, module, bundle, dirname(bundle));
