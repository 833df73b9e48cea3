/**
 * The `echomq/ai` entry point: carries an answer of the Vercel AI SDK 7 from a worker to `useChat`. It does not import
 * the SDK, and also runs in browsers.
 */

export { type ReadAnswerOptions, readAnswer } from "./read-answer.ts";
export { writeAnswer } from "./write-answer.ts";
