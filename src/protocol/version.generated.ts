/**
 * Generated from `package.json` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

/** The version of this package, for code that cannot read files. */
export const PACKAGE_VERSION: string = "0.14.0";
