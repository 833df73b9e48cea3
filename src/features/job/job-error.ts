/** Parses the text that support/error-text.ts writes. Any other text becomes the message. */

import { ERROR_MARKS, REJECTION_MEMBER } from "../../core/support/error-text.ts";
import { isRejection } from "../../core/support/rejection.ts";
import { unlessThrown } from "../../core/support/unless-thrown.ts";
import { errorsIn } from "../../protocol/inner-errors.ts";

/** A stored error. */
export interface JobError {
  /** The class name, such as `TypeError`. */
  readonly name: string | undefined;
  readonly message: string;
  readonly code: string | number | undefined;
  /** Stack frames, each starting with `at`. */
  readonly stack: string[];
  readonly cause: JobError | undefined;
  /** The members of an `AggregateError`, or the parts of a `SuppressedError` in the order in which they were thrown. */
  readonly errors: JobError[];
  /** Set for a subclass of `UnrecoverableError` that has its own name. */
  readonly extendsUnrecoverable?: true | undefined;
}

/** Deeper than anything that a worker writes. It bounds the work on other text. */
const DEPTH_MAX = 8;

/** Splits an error's text into its parts. */
export function parseJobError(text: string, depth = 0): JobError {
  const nests = depth < DEPTH_MAX;
  const causeAt = nests ? text.indexOf(ERROR_MARKS.cause) : -1;
  const own = causeAt < 0 ? text : text.slice(0, causeAt);
  const [head = "", ...members] = nests ? own.split(ERROR_MARKS.member) : [own];
  const extendsUnrecoverable = members[0] === REJECTION_MEMBER;
  if (extendsUnrecoverable) members.shift();
  const codeAt = head.lastIndexOf(ERROR_MARKS.code);
  const code = codeAt < 0 ? undefined : parseCode(head.slice(codeAt + ERROR_MARKS.code.length));
  const lines = (code === undefined ? head : head.slice(0, codeAt)).split("\n");
  let stackAt = lines.length;
  while (stackAt > 1 && /^\s+at /.test(lines[stackAt - 1] ?? "")) stackAt--;
  const headline = lines.slice(0, stackAt).join("\n");
  const name = /^[\w$.]+(?=: )|^\w*Error$/.exec(headline)?.[0];
  return {
    name,
    message: name === undefined ? headline : headline.slice(name.length + 2),
    code,
    stack: lines.slice(stackAt).map((line) => line.trim()),
    cause: causeAt < 0 ? undefined : parseJobError(text.slice(causeAt + ERROR_MARKS.cause.length), depth + 1),
    errors: members.map((member) => parseJobError(member.replaceAll(ERROR_MARKS.indent, "\n"), depth + 1)),
    ...(extendsUnrecoverable && { extendsUnrecoverable }),
  };
}

/** Whether an error, or one that it wraps, is an `UnrecoverableError`. */
export function hasRejection(error: JobError): boolean {
  return errorsIn(error).some(isRejection);
}

function parseCode(json: string): JobError["code"] {
  const code = unlessThrown((): unknown => JSON.parse(json));
  return typeof code === "string" || typeof code === "number" ? code : undefined;
}
