/** The failures after which an action may have been applied. The server and the page must agree on them. */

/** `internal` also stands for any error that is not EchoMQ's own. */
const CODES: readonly string[] = ["timeout", "disconnected", "not_durable", "closed", "internal"];

export function isInDoubt(code: string): boolean {
  return CODES.includes(code);
}
