/** Keeps Vitest from using the configuration of the repository. */

export default { test: { include: ["vitest.test.mjs"], cache: false } };
