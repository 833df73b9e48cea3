/** The API's operations. Both the router and the OpenAPI document read this list. */

import type * as v from "valibot";
import { addJob, addJobs } from "./add-jobs.ts";
import type { Call } from "./call.ts";
import { askJob, cancelJob, readEndings, readJob, sendMessage, watchJob } from "./job-actions.ts";
import type { HttpAccess } from "./options.ts";
import {
  ADDED_JOB,
  ADDED_JOBS,
  ASK,
  CANCELLATION,
  CANCELLED,
  ENDINGS,
  JOB,
  MESSAGE,
  NEW_JOB,
  NEW_JOBS,
  REPLY,
  SENT,
} from "./schemas.ts";

export interface Route<Body = unknown> {
  readonly operationId: string;
  readonly summary: string;
  readonly action: HttpAccess["action"];
  /** Follows `/queues/{queue}`. */
  readonly path: string;
  /** A route with a body is a POST, and any other a GET. */
  readonly body?: v.GenericSchema<unknown, Body>;
  /** Without it, `run` returns a `Response` with events. */
  readonly reply?: v.GenericSchema;
  /** Whether it takes the parameter `before`. */
  readonly isPaged?: true;
  names?(body: Body): string[];
  run(call: Call, body: Body): Promise<unknown>;
}

const route = <Body>(definition: Route<Body>): Route => definition;

export const ROUTES: readonly Route[] = [
  route({
    operationId: "addJob",
    summary: "Add a job",
    action: "add",
    path: "/jobs",
    body: NEW_JOB,
    reply: ADDED_JOB,
    names: ({ name }) => [name],
    run: addJob,
  }),
  route({
    operationId: "addJobs",
    summary: "Add jobs in order",
    action: "add",
    path: "/bulk",
    body: NEW_JOBS,
    reply: ADDED_JOBS,
    names: ({ jobs }) => jobs.map(({ name }) => name),
    run: addJobs,
  }),
  route({
    operationId: "readJob",
    summary: "Read a job",
    action: "read",
    path: "/jobs/{id}",
    reply: JOB,
    run: readJob,
  }),
  route({
    operationId: "readEndings",
    summary: "List the endings in history of a job, or of all runs of a jobId",
    action: "read",
    path: "/jobs/{id}/endings",
    reply: ENDINGS,
    isPaged: true,
    run: readEndings,
  }),
  route({
    operationId: "watchJob",
    summary: "Follow a job's state and output",
    action: "watch",
    path: "/jobs/{id}/events",
    run: watchJob,
  }),
  route({
    operationId: "sendMessage",
    summary: "Send a message to a workflow",
    action: "send",
    path: "/jobs/{id}/messages",
    body: MESSAGE,
    reply: SENT,
    names: ({ name }) => [name],
    run: sendMessage,
  }),
  route({
    operationId: "askJob",
    summary: "Send a message to a workflow, and wait for its reply",
    action: "ask",
    path: "/jobs/{id}/ask",
    body: ASK,
    reply: REPLY,
    names: ({ name }) => [name],
    run: askJob,
  }),
  route({
    operationId: "cancelJob",
    summary: "Cancel a job",
    action: "cancel",
    path: "/jobs/{id}/cancel",
    body: CANCELLATION,
    reply: CANCELLED,
    run: cancelJob,
  }),
];
