/**
 * Requires iovalkey, also inside an ES module bundle from esbuild.
 *
 * There, CommonJS code can load Node.js modules only through a global `require`. This file is CommonJS so that the load
 * is synchronous, and no other code can observe the temporary global.
 */

/** @returns {unknown} */
exports.requireIovalkey = () => {
  if (canRequireBuiltins()) return require("iovalkey");
  Object.assign(globalThis, { require: process.getBuiltinModule });
  try {
    return require("iovalkey");
  } finally {
    Reflect.deleteProperty(globalThis, "require");
  }
};

function canRequireBuiltins() {
  try {
    return require("node:events") !== undefined;
  } catch {
    return false;
  }
}
