/** Types of `node-program.mjs`. */

export function nodeProgram(version: string): string;
