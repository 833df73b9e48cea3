/** The options of the HTTP API, and their validation. */

import type { Connected } from "../../api/connected.ts";
import type { ReadingHistory } from "../../api/reading-history.ts";
import type { Logger } from "../../core/engine/ports.ts";
import { PAYLOAD_BYTES_MAX_DEFAULT } from "../../core/support/defaults.ts";
import { assertKnownOptions, assertWhole, invalidOption } from "../../core/support/option-check.ts";
import { type DefinedQueue, definitionOf } from "../../features/job/definition.ts";
import type { Telemetry } from "../../features/job/telemetry.ts";
import { EchoMQError } from "../../protocol/errors.ts";

/** What a request asks for. */
export interface HttpAccess {
  readonly action: "add" | "read" | "send" | "ask" | "cancel" | "watch";
  readonly queue: string;
  /** The lane of every job that the request can add or reach. With `undefined`, it can reach the whole queue. */
  readonly lane: string | undefined;
  /** The names of the jobs to add, or of the message to send or ask. Otherwise empty. */
  readonly names: readonly string[];
  /** The validated JSON of a POST, for example to restrict `data` or `opts`. */
  readonly body: unknown;
}

/** Options of `createHttpApi`. Set `token`, `authorize` or both. */
export interface HttpApiOptions<Native = unknown> extends Connected, ReadingHistory {
  /** The queues to serve: definitions, which the API opens on `connection`, or `Queue` objects that you close. */
  readonly queues: readonly (DefinedQueue | { readonly name: string; readonly addBulk: unknown })[];
  /** Clients must send it as `Authorization: Bearer`. At least 16 ASCII characters, without spaces. */
  readonly token?: string | undefined;
  /**
   * Only `true` allows the request; anything else answers 403. The request's body has already been read. `native` is
   * the request of Express, Fastify or `node:http`, or the second argument of `fetchWith`.
   */
  readonly authorize?:
    | ((request: Request, access: HttpAccess, native: Native) => boolean | Promise<boolean>)
    | undefined;
  /** The path before `/queues`, such as `/api`, if your framework does not remove it. */
  readonly basePath?: string | undefined;
  /** The maximum size of a request's body in bytes: up to 16 MiB, default 1 MiB. */
  readonly bodyLimit?: number | undefined;
  /** Receives the causes of 5xx responses, which clients do not see. Default: stderr. */
  readonly logger?: Logger | undefined;
  /** Traces the adds and messages of the definitions in `queues`. See `openTelemetry` in `echomq/opentelemetry`. */
  readonly telemetry?: Telemetry | undefined;
}

export const BODY_BYTES_DEFAULT: number = 1024 * 1024;

const TABLE = {
  owner: "createHttpApi",
  known: ["queues", "connection", "history", "token", "authorize", "basePath", "bodyLimit", "logger", "telemetry"],
};

/** @throws EchoMQError `invalid_option`, `unknown_option`. */
export function checkOptions(options: HttpApiOptions | undefined): void {
  assertKnownOptions(options, TABLE);
  if (options === undefined || (options.token ?? options.authorize) === undefined) {
    throw new EchoMQError("invalid_option", "createHttpApi needs a token or an authorize function");
  }
  const { queues, token, authorize, basePath = "", bodyLimit = BODY_BYTES_DEFAULT } = options;
  // An unset environment variable must not switch the check off. The message must not show the token.
  if ("token" in options && (typeof token !== "string" || !/^[!-~]{16,}$/.test(token))) {
    throw new EchoMQError("invalid_option", "The token must have at least 16 ASCII characters, without spaces");
  }
  if (authorize !== undefined && typeof authorize !== "function")
    throw invalidOption("authorize", "a function", authorize);
  const given: HttpApiOptions["queues"] = Array.isArray(queues) ? queues : [];
  const isQueue = (queue: object) => typeof (queue as { readonly addBulk?: unknown })?.addBulk === "function";
  const names = new Set(given.filter((queue) => isQueue(queue) || definitionOf(queue)).map(({ name }) => name));
  if (names.size === 0 || names.size < given.length) {
    throw invalidOption("queues", "an array of definitions or Queue objects with different names", queues);
  }
  for (const option of ["connection", "history", "telemetry"] as const) {
    if (options[option] === undefined || !given.every(isQueue)) continue;
    const message = `${option} applies only to definitions in queues. A Queue has its own.`;
    throw new EchoMQError("invalid_option", message, { details: { option } });
  }
  if (typeof basePath !== "string" || !/^(?:\/[^/?#]+)*$/.test(basePath)) {
    throw invalidOption("basePath", 'a path such as "/api", without a slash at its end', basePath);
  }
  assertWhole(bodyLimit, "bodyLimit", { min: 1, max: PAYLOAD_BYTES_MAX_DEFAULT });
}
