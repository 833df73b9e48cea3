/** Answers a request: checks its token, finds its route, validates it, asks `authorize` and only then calls a queue. */

import { clientJson } from "../../api/client-json.ts";
import type { Queue } from "../../api/queue.ts";
import { assertLane, checkedLogger } from "../../core/support/option-check.ts";
import { ThrottledLog } from "../../core/support/throttled-log.ts";
import type { ErrorCode } from "../../protocol/error-codes.generated.ts";
import { quote } from "../../protocol/quote.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import type { RequestSource, TextReply } from "../hosting/node-listener.ts";
import { BodyBudget, type BodyShare } from "./body-budget.ts";
import { readJsonBody } from "./json-body.ts";
import { openApiDocument } from "./openapi.ts";
import { BODY_BYTES_DEFAULT, type HttpApiOptions } from "./options.ts";
import { JSON_HEADERS, Problem, problemOf } from "./problem.ts";
import { ROUTES, type Route } from "./routes.ts";
import { NAME, parsed, SEQUENCE } from "./schemas.ts";

const URL_PARTS = /^[^/]*\/\/[^/]*([^?#]*)\??([^#]*)/;

const PATTERNS = ROUTES.map((route) => ({
  route,
  pattern: new RegExp(`^/queues/([^/]+)${route.path.replace("{id}", "([^/]+)")}/?$`),
}));

type Shares = Readonly<Record<"ask" | "other", BodyShare>>;

export class Router {
  readonly #options: HttpApiOptions;
  readonly #queues: ReadonlyMap<string, Queue>;
  readonly #log: ThrottledLog<ErrorCode>;
  readonly #budget: BodyBudget;
  /** An ask keeps its share while it waits, which must not hold up other requests. */
  readonly #askBudget: BodyBudget;

  constructor(options: HttpApiOptions, queues: readonly Queue[]) {
    const { clock, logger } = nodePorts();
    this.#options = options;
    this.#queues = new Map(queues.map((queue) => [queue.name, queue]));
    this.#log = new ThrottledLog(clock, checkedLogger(options.logger, logger), "HTTP API");
    this.#budget = new BodyBudget(clock);
    this.#askBudget = new BodyBudget(clock);
  }

  /** Never rejects. */
  async answer(request: Request, source: RequestSource): Promise<TextReply | Response> {
    const shares = { ask: this.#askBudget.share(), other: this.#budget.share() };
    try {
      return await this.#dispatch(request, source, shares);
    } catch (error) {
      const { reply, code, cause } = problemOf(error);
      if (reply.status >= 500) this.#log.warn(code, `answered ${reply.status}`, { error: cause });
      return reply;
    } finally {
      shares.ask.release();
      shares.other.release();
    }
  }

  async #dispatch(request: Request, source: RequestSource, shares: Shares): Promise<TextReply | Response> {
    const { native, incoming, mountPath = "" } = source;
    const { token, authorize, basePath = mountPath, bodyLimit = BODY_BYTES_DEFAULT } = this.#options;
    this.#noticePreflight(request);
    const [, fullPath = "", query = ""] = URL_PARTS.exec(request.url) ?? [];
    const path = fullPath.startsWith(basePath) ? fullPath.slice(basePath.length) : "";
    if (path === "/openapi.json") {
      assertMethod(request, "GET");
      return success(JSON.stringify(openApiDocument({ hasToken: token !== undefined })));
    }
    if (token !== undefined) assertToken(request, token);
    const { route, name, id } = match(path);
    assertMethod(request, route.body === undefined ? "GET" : "POST");
    // Hono's server creates the signal on first use, and would miss a client that leaves during `authorize`.
    if (route.action === "watch" || route.action === "ask") void request.signal;
    const { before, rest } = route.isPaged ? takeBefore(query) : { before: undefined, rest: query };
    const lane = laneOf(rest);
    const key = route.body === undefined ? null : request.headers.get("idempotency-key");
    const idempotencyKey = key === null ? undefined : parsed(NAME, key, "Idempotency-Key");
    const reading = { bytesMax: bodyLimit, incoming, share: route.action === "ask" ? shares.ask : shares.other };
    const body = route.body && parsed(route.body, await readJsonBody(request, reading), "The body");
    if (authorize !== undefined) {
      const access = { action: route.action, queue: name, lane, names: route.names?.(body) ?? [], body };
      const verdict: unknown = await authorize(request, access, native);
      if (verdict !== true) throw new Problem(403, "forbidden", "This request is not allowed");
    }
    const queue = this.#queues.get(name);
    if (queue === undefined) throw new Problem(404, "queue_absent", "This API does not serve that queue");
    const result = await route.run({ request, queue, lane, id, before, idempotencyKey }, body);
    if (route.reply !== undefined) return success(clientJson(result));
    const events = result as Response;
    if (request.method !== "HEAD") return events;
    await events.body?.cancel();
    return new Response(null, events);
  }

  /** The page only learns that its request failed, so the server's log has to say why. */
  #noticePreflight({ method, headers }: Request): void {
    if (method !== "OPTIONS" || !headers.has("access-control-request-method")) return;
    const message = "rejected a browser's CORS preflight. To allow its origin, put CORS middleware before the API";
    this.#log.warn("forbidden", message, { origin: quote(headers.get("origin")) });
  }
}

function success(text: string): TextReply {
  return { status: 200, headers: { ...JSON_HEADERS }, text };
}

function match(path: string): { route: Route; name: string; id: string } {
  for (const { route, pattern } of PATTERNS) {
    const found = pattern.exec(path);
    if (found !== null) return { route, name: decoded(found[1] ?? ""), id: decoded(found[2] ?? "") };
  }
  throw new Problem(
    404,
    "not_found",
    "There is no such route. Check the path against openapi.json, and the API's basePath",
  );
}

/** Splits a valid parameter `before` off a query. */
function takeBefore(query: string): { before: number | undefined; rest: string } {
  const parts = query.split("&");
  const at = parts.findIndex((part) => /^before=\d+$/.test(part));
  const before = at < 0 ? undefined : parsed(SEQUENCE, Number(parts.splice(at, 1)[0]?.split("=")[1]), "before");
  return { before, rest: parts.join("&") };
}

/** A misspelt or repeated `lane` must not widen the request to the whole queue. */
function laneOf(query: string): string | undefined {
  if (query === "") return undefined;
  if (!/^lane=[^&]*$/.test(query))
    throw new Problem(
      400,
      "invalid_request",
      "The query can have only one parameter, lane, and for endings also before",
    );
  const lane = decoded(query.slice("lane=".length).replaceAll("+", " "));
  assertLane(lane);
  return lane;
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new Problem(400, "invalid_request", "The URL is not percent-encoded UTF-8");
  }
}

function assertMethod({ method }: Request, expected: "GET" | "POST"): void {
  if (method === expected || (method === "HEAD" && expected === "GET")) return;
  const allow = expected === "GET" ? "GET, HEAD" : expected;
  throw new Problem(405, "invalid_request", `Use ${expected}`, { headers: { allow } });
}

/** The time that it takes does not depend on how much of the token is right. */
function assertToken({ headers }: Request, token: string): void {
  const given = /^Bearer +(\S+)$/i.exec(headers.get("authorization") ?? "")?.[1] ?? "";
  let difference = given.length ^ token.length;
  for (let at = 0; at < token.length; at++) difference |= given.charCodeAt(at) ^ token.charCodeAt(at);
  if (difference === 0) return;
  throw new Problem(401, "forbidden", "Send the API's token as Authorization: Bearer TOKEN", {
    headers: { "www-authenticate": "Bearer" },
  });
}
