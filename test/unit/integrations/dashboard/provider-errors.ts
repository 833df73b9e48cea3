/** Errors in the formats of real providers. Each function is one kind of failure, with new IDs at every call. */

const DIGITS = "0123456789";
const LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

function thrown(name: string, message: string, code?: string | number, cause?: unknown): Error {
  return Object.assign(new Error(message, { cause }), { name, code });
}

export function providerErrors(random: () => number): Record<string, (() => unknown)[]> {
  const between = (min: number, max: number) => min + Math.floor(random() * (max - min + 1));
  const text = (length: number, alphabet: string) =>
    Array.from({ length }, () => alphabet[between(0, alphabet.length - 1)]).join("");
  /** Every third has no digit. */
  const id = (prefix: string, length = 14) => prefix + text(length, between(0, 2) === 0 ? LETTERS : LETTERS + DIGITS);
  const hex = (length: number) => text(length, `${DIGITS}abcdef`);
  const uuid = () => [8, 4, 4, 4, 12].map(hex).join("-");
  const number = () => between(1000, 99_999);
  const phone = () => `+1${text(10, DIGITS)}`;
  const email = () => `${text(6, LETTERS)}@example.test`;
  const address = () => `10.0.${between(0, 255)}.${between(0, 255)}`;
  const each = <Value>(values: Value[], make: (value: Value) => unknown) => values.map((value) => () => make(value));
  const fetchFailed = (cause: unknown) => new TypeError("fetch failed", { cause });
  const prisma = (problem: string, code?: string) =>
    thrown("PrismaClientKnownRequestError", `\nInvalid \`prisma.order.create()\` invocation:\n\n\n${problem}`, code);
  const body = (error: object) => JSON.stringify({ error, request_id: id("req_") });
  return {
    Stripe: [
      ...each(["card_declined", "expired_card", "processing_error"], (code) => thrown("Error", "Not charged.", code)),
      ...each([402, 429, 500, 503], (status) => Error(`Stripe responded ${status} (request ${id("req_")})`)),
      ...each(["card_declined", "service_unavailable"], (code) => Error(`Charge failed: ${body({ code })}`)),
      ...each(["lost_card", "do_not_honor", "fraudulent"], (reason) =>
        Error(`Charge failed: ${JSON.stringify(body({ charge: id("ch_", 24), decline_code: reason }))}`),
      ),
      ...each(["api_error", "card_error"], (type) =>
        Error(
          body({ message: "More words. ".repeat(50), payment_intent: { id: id("pi_", 24), amount: number() }, type }),
        ),
      ),
      ...each(["customer: 'cus_", "payment_intent: 'pi_"], (object) =>
        thrown("Error", `No such ${object}${id("")}'`, "resource_missing"),
      ),
      () => thrown("CardError", `Request ${id("req_")}: Your card has insufficient funds.`),
      () => thrown("RateLimitError", `Request ${id("req_")}: Your card has insufficient funds.`),
      () => Error(`Try using a key other than '${uuid()}' if you meant to execute a different request.`),
    ],
    PostgreSQL: [
      ...each(["40001", "23505", "40P01", "57014"], (state) => Error(`Order ${number()} not saved: SQLSTATE ${state}`)),
      ...each(["users_email_key", "orders_pkey", "Order_customerId_key"], (name) =>
        thrown("error", `duplicate key value violates unique constraint "${name}"`, "23505"),
      ),
      () => thrown("error", `invalid input syntax for type uuid: "${hex(24)}"`, "22P02"),
      () => thrown("UniqueViolation", `duplicate key value\nDETAIL:  Key (email)=(${email()}) already exists.`),
      () => thrown("UniqueViolation", `duplicate key value\nDETAIL:  Key (id)=(${number()}) already exists.`),
      () =>
        thrown(
          "DeadlockDetected",
          `deadlock detected\nDETAIL:  Process ${number()} waits for ShareLock on transaction ${number()}.`,
        ),
      ...each(["40001", "53300"], (code) =>
        Error(`Failed query: select $1\nparams: ${text(5, LETTERS)}`, { cause: thrown("error", "refused", code) }),
      ),
    ],
    Prisma: [
      ...each(["email", "slug"], (field) => prisma(`Unique constraint failed on the fields: (\`${field}\`)`, "P2002")),
      ...each(["P1001", "P1017"], (code) => prisma(`Can't reach database server at \`${address()}:5432\``, code)),
      () => prisma(`Transaction already closed: the timeout was 5000 ms, however ${number()} ms passed.`, "P2028"),
      ...each(["P1001", "P2002", "P2025"], (code) =>
        Error(`Cannot save c${text(24, `${DIGITS}abcdefghijk`)}: ${code}`),
      ),
    ],
    Twilio: [
      ...each([20429, 21610, 21211, 30003], (code) => Error(`SMS to ${phone()} failed (${code})`)),
      ...each([21211, 21614], (code) =>
        thrown("Error", `The 'To' number ${phone()} is not a valid phone number.`, code),
      ),
      () =>
        thrown("Error", `The requested resource /2010-04-01/Accounts/AC${hex(32)}/Messages.json was not found`, 20404),
      ...each([400, 429], (status) =>
        thrown("TwilioRestException", `HTTP ${status} error: Unable to create record: SM${hex(32)}`),
      ),
      ...each([20003, 21408], (code) =>
        Error(JSON.stringify({ code, more_info: `https://example.test/errors/${code}`, sid: `SM${hex(32)}` })),
      ),
    ],
    fetch: [
      ...each(["ECONNREFUSED", "ETIMEDOUT"], (code) =>
        fetchFailed(thrown("Error", `connect ${code} ${address()}:443`, code)),
      ),
      ...each(["ERR_HTTP2_STREAM_ERROR", "ERR_HTTP2_GOAWAY_SESSION"], (code) => Error(`${code} for ${uuid()}`)),
      ...each(["UND_ERR_SOCKET", "UND_ERR_CLOSED"], (code) => fetchFailed(thrown("SocketError", "closed", code))),
      ...each(["ECONNREFUSED", "ENETUNREACH"], (code) =>
        fetchFailed(new AggregateError([1, 2].map(() => thrown("Error", `connect failed ${address()}:80`, code)))),
      ),
      ...each([404, 502], (status) => Error(`GET https://example.test/orders/${uuid()}?page=2 failed: ${status}`)),
      ...each([401, 503], (status) =>
        Error("Sync failed", { cause: Error(`HTTP ${status}`, { cause: Error(`trace ${hex(32)}`) }) }),
      ),
      () => Error(`Timed out after ${number()}ms at ${new Date(number() * 1e7).toISOString()}`),
    ],
  };
}
