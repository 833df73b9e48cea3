/**
 * The rules of Stripe's API that the recipe relies on, from docs.stripe.com/api/idempotent_requests and the SDK's
 * descriptions of PaymentIntents and refunds. It has no look-up by key, and no search.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { readText } from "../../project/tidy/repository.ts";

export const RECIPE = /^```typescript\n(.*?)^```$/ms.exec(readText("docs/recipes/stripe.md"))![1]!;

interface Intent {
  readonly id: string;
  readonly payment_method: string | null;
  status: string;
  latest_charge: { refunded: boolean } | null;
}

type Answer = readonly [status: number, body: string];

/** A stored 500 can come before or after the request's effect. A 429 is never stored. */
export type Trouble = "500 before" | "500 after" | "429" | "card removed" | "invalid request";

const failure = (status: number, code: string): Answer => [status, JSON.stringify({ error: { code, message: code } })];

const DETACHED = {
  type: "invalid_request_error",
  message:
    "This PaymentMethod was previously used without being attached to a Customer or was detached from a Customer, " +
    "and may not be used again.",
};

export class StripeMock {
  readonly intents: Intent[] = [];
  /** Each movement of money. */
  readonly ledger: ("charge" | "refund")[] = [];
  /** What happens to the next request, by the last part of its path. */
  readonly troubles = new Map<string, Trouble>();
  readonly #answers = new Map<unknown, Answer>();

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const form = new URLSearchParams(await text(request));
    const path = request.url!.split("?")[0]!.split("/").slice(2);
    const key = request.headers["idempotency-key"];
    const answer = this.#answers.get(key) ?? this.#answer(path, form);
    if (key !== undefined && answer[0] !== 429) this.#answers.set(key, answer);
    response.writeHead(answer[0], { "content-type": "application/json" }).end(answer[1]);
  }

  #answer(path: string[], form: URLSearchParams): Answer {
    const trouble = this.troubles.get(path.at(-1)!);
    this.troubles.delete(path.at(-1)!);
    if (trouble === "429") return failure(429, "rate_limit");
    if (trouble === "card removed") return [400, JSON.stringify({ error: DETACHED })];
    if (trouble === "invalid request") return failure(400, "resource_missing");
    if (trouble === undefined) return this.#execute(path, form);
    if (trouble === "500 after") this.#execute(path, form);
    return failure(500, "api_error");
  }

  #execute([resource, inPath, action]: string[], form: URLSearchParams): Answer {
    const id = inPath ?? form.get("payment_intent") ?? this.#create(form);
    const intent = this.intents.find((each) => each.id === id);
    if (intent === undefined) return failure(404, "resource_missing");
    if (resource === "refunds") return this.#refund(intent);
    if (action !== undefined && !intent.status.startsWith("requires_"))
      return failure(400, "payment_intent_unexpected_state");
    if (action === "cancel") intent.status = "canceled";
    if (action === "confirm") {
      intent.status = intent.payment_method === "declined" ? "requires_payment_method" : "processing";
      intent.latest_charge = { refunded: false };
      if (intent.status !== "processing") return failure(402, "card_declined");
      if (intent.payment_method !== "debit") this.pay(intent);
    }
    return [200, JSON.stringify(intent)];
  }

  /** A card pays at once, and a bank debit when the test says so. */
  pay(intent: Intent): void {
    intent.status = "succeeded";
    this.ledger.push("charge");
  }

  #create(form: URLSearchParams): string {
    const id = `pi_${this.intents.length}`;
    this.intents.push({
      id,
      payment_method: form.get("payment_method"),
      status: "requires_confirmation",
      latest_charge: null,
    });
    return id;
  }

  #refund(intent: Intent): Answer {
    if (intent.status !== "succeeded") return failure(400, "payment_intent_unexpected_state");
    if (intent.latest_charge?.refunded) return failure(400, "charge_already_refunded");
    intent.latest_charge = { refunded: true };
    this.ledger.push("refund");
    return [200, '{"status":"succeeded"}'];
  }
}
