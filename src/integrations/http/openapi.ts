/** The OpenAPI document. It names no queue, so it needs no authorisation. */

import { toJsonSchema } from "@valibot/to-json-schema";
import * as v from "valibot";
import { ROUTES, type Route } from "./routes.ts";
import { NAME, PROBLEM, SEQUENCE } from "./schemas.ts";

const EVENTS = {
  200: { description: "Server-sent events, each with JSON as its data", content: { "text/event-stream": {} } },
  204: { description: "The client has had the last event" },
};

export function openApiDocument({ hasToken }: { readonly hasToken: boolean }): object {
  const problem = {
    description: "Problem details",
    headers: { "Retry-After": { description: "Seconds to wait, with 429 and 503", schema: { type: "integer" } } },
    content: { "application/problem+json": { schema: jsonSchemaOf(PROBLEM) } },
  };
  return {
    openapi: "3.1.0",
    info: { title: "EchoMQ", version: "1" },
    // Relative to this document, wherever the API is mounted.
    servers: [{ url: "." }],
    security: hasToken ? [{ token: [] }] : [],
    paths: Object.fromEntries(ROUTES.map((route) => [`/queues/{queue}${route.path}`, pathItemOf(route)])),
    components: { securitySchemes: { token: { type: "http", scheme: "bearer" } }, responses: { problem } },
  };
}

function pathItemOf(route: Route): object {
  const { operationId, summary, body, reply } = route;
  const problem = { $ref: "#/components/responses/problem" };
  const success = reply && {
    200: { description: "Success", content: { "application/json": { schema: jsonSchemaOf(reply) } } },
  };
  const responses = { ...(success ?? EVENTS), "4XX": problem, "5XX": problem };
  const operation = { operationId, summary, parameters: parametersOf(route), responses };
  if (body === undefined) return { get: operation };
  return {
    post: {
      ...operation,
      requestBody: { required: !v.is(body, {}), content: { "application/json": { schema: jsonSchemaOf(body) } } },
    },
  };
}

function parametersOf(route: Route): object[] {
  const schema = jsonSchemaOf(NAME);
  return [
    { name: "queue", in: "path", required: true, schema },
    route.path.includes("{id}") && { name: "id", in: "path", required: true, schema, description: "An ID or a jobId" },
    { name: "lane", in: "query", schema, description: "Confines the request to the jobs of this lane" },
    route.isPaged === true && {
      name: "before",
      in: "query",
      schema: jsonSchemaOf(SEQUENCE),
      description: "The sequence of the previous page's first ending",
    },
    route.body !== undefined && {
      name: "Idempotency-Key",
      in: "header",
      schema,
      description: "Makes a retry harmless",
    },
    route.action === "watch" && { name: "Last-Event-ID", in: "header", schema: { type: "string" } },
  ].filter((parameter) => parameter !== false);
}

/** Throws for a rule that JSON Schema cannot express. The `output` mode skips the array check before an object. */
function jsonSchemaOf(schema: v.GenericSchema): object {
  return withFormats({ ...toJsonSchema(schema, { target: "draft-2020-12", typeMode: "output" }), $schema: undefined });
}

/** Without a format, generators for Go and Java choose 32 bits, which round a duration and cannot hold a `jobId`. */
function withFormats(schema: object): object {
  return JSON.parse(JSON.stringify(schema), (_, part: { type?: unknown; maximum?: number } | null) => {
    if (part?.type === "number") return { ...part, format: "double" };
    return part?.type === "integer" && (part.maximum ?? 0) >= 2 ** 31 ? { ...part, format: "int64" } : part;
  }) as object;
}
