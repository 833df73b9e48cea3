/** The types of `tighten.mjs`, for its test. */

/** Optimizes compiled Lua. Strings and comments are unchanged. */
export declare function tightened(text: string): string;
