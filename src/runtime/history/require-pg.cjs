/** Requires `pg`, as optional-peers.cjs does the others. It is apart from them, so that a producer bundles none of those. */

/* oxlint-disable no-useless-catch -- bundlers need the `try` */

/** @returns {unknown} */
exports.requirePg = () => {
  try {
    return require("pg");
  } catch (error) {
    // biome-ignore lint/complexity/noUselessCatch: bundlers need the `try`
    throw error;
  }
};
