/** The TypeScript compiler API, at the version that this folder's package pins for the Lua compiler. */

export { default as ts } from "typescript";
