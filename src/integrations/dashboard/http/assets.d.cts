/** The types of the module that tools/package/build-ui.mjs writes. */

/** File contents by name, gzipped and then base64-encoded. */
export declare const ASSETS: ReadonlyMap<string, string>;
