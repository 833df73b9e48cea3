/** Handles the request for an action, and records every attempt, whether or not it is applied. */

import * as v from "valibot";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import type { DashboardAction } from "../action-log.ts";
import type { Endpoint, Services } from "../api/endpoint.ts";
import { applyOnce, type Intent } from "../apply-once.ts";
import { asDamage } from "../damaged-keys.ts";
import type { Viewer } from "./guard.ts";
import { assertReachable } from "./reachable.ts";

/** The body is the action's input, and the page adds its intent. */
const BODY = v.pipe(
  v.string(),
  v.parseJson(),
  v.looseObject({
    queue: v.optional(v.pipe(v.string(), v.maxLength(4096))),
    intent: v.optional(
      v.strictObject({ id: v.pipe(v.string(), v.regex(/^[\w-]{8,64}$/)), seen: v.record(v.string(), v.string()) }),
    ),
  }),
);

/** The errors of a payload's schema, and of the options that a definition derives from it, can quote it. */
const PAYLOAD_REFUSED = "The payload was not accepted. The details can quote it, so they are not recorded.";

/** One request. */
interface ActionRequest {
  readonly name: string;
  readonly action: Endpoint;
  readonly viewer: Viewer;
  readonly readBody: () => Promise<string>;
  /** Called after the action has been tried, with the name of its queue if it has one. */
  readonly onTried: (queue: string | undefined) => Promise<void>;
}

/** Returns the action's reply. */
export async function handleAction(services: Services, request: ActionRequest): Promise<object> {
  const { name, action, viewer } = request;
  const { input, intent, problem } = await parse(request);
  const entry = { user: viewer.user, action: name, input, count: undefined };
  let isTried = false;
  try {
    if (viewer.isReadOnly) throw new EchoMQError("forbidden", "This dashboard is read-only.");
    if (problem !== undefined) throw problem;
    assertReachable(services.engine);
    isTried = true;
    const reply = await (intent ? applyOnce(services, { ...intent, action, input }) : action.run(services, input));
    await services.log.record({ ...entry, ...outcomeOf(reply ?? {}) });
    return reply ?? {};
  } catch (error) {
    await services.log.record({ ...entry, ...failureOf(asDamage(error), input) });
    throw error;
  } finally {
    const queue = input["queue"] as string | undefined;
    // Cancelled dead jobs stay in the dead set, so the census would not notice them at once.
    if (isTried && (name.startsWith("cancel") || input["change"] === "cancel"))
      services.census.dead.keepOnly((other) => other !== (queue ?? other));
    if (isTried) await request.onTried(queue);
  }
}

/** The parts of a reply that are recorded. */
interface Recorded {
  readonly count?: number;
  readonly isReplay?: true;
  /** Present if the action has ended with work left, which its reply describes. */
  readonly incomplete?: { readonly code: string; readonly applied: string };
}

function outcomeOf({ count, isReplay, incomplete }: Recorded): Pick<DashboardAction, "outcome" | "count" | "applied"> {
  if (isReplay) return { outcome: "replayed", count: undefined };
  return incomplete ? { outcome: incomplete.code, applied: incomplete.applied, count } : { outcome: "ok", count };
}

function failureOf(error: unknown, input: object): Pick<DashboardAction, "outcome" | "message" | "applied"> {
  if (!isEchoMQError(error)) return { outcome: "internal" };
  const { code, message, details } = error;
  const { applied, option } = details;
  const mayQuote = "payload" in input && code.startsWith("invalid_") && !(String(option) in input);
  return {
    outcome: code,
    message: mayQuote || code === "invalid_payload" ? PAYLOAD_REFUSED : message,
    ...(typeof applied === "string" && { applied }),
  };
}

/** Of an invalid input, only the queue is kept. */
async function parse({ action, readBody }: ActionRequest) {
  let input: Record<string, unknown> = {};
  try {
    const text = await readBody();
    const body = v.safeParse(BODY, text);
    // The action's own schema says what is wrong with it.
    if (!body.success) return { input: action.parse(text) };
    const { intent, ...own } = body.output;
    input = { queue: own.queue };
    return { input: action.parse(JSON.stringify(own)), intent: intent satisfies Intent | undefined };
  } catch (problem) {
    return { input, problem: problem as Error };
  }
}
