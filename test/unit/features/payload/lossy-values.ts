/** A value with one part of each kind that JSON would lose or change, and what its reader must find. */

import { isEchoMQError } from "../../../../src/protocol/errors.ts";

export class Invoice {
  id = 7;
  get amount(): number {
    return 25;
  }
}

/** As postgres.js returns it. */
export class Rows extends Array<object> {
  constructor() {
    super();
    Object.defineProperty(this, "count", { value: 0 });
  }
}

export const SENT = {
  invoice: new Invoice(),
  rows: new Rows(),
  file: Buffer.from("%PDF"),
  model: { toJSON: () => ({ image: Uint8Array.of(1, 2), score: NaN }) },
  error: new RangeError("too far"),
  form: new URLSearchParams("a=1"),
  replies: [new Response("ok"), 5],
  due: new Date("soon"),
};

export function isLost(read: () => unknown): boolean {
  try {
    read();
    return false;
  } catch (error) {
    return isEchoMQError(error, "value_lost");
  }
}

/** Reads every part of a copy of {@link SENT}. */
export function arrived(copy: unknown): object {
  const value = copy as typeof SENT & { model: { image: unknown; score: number }; rows: { count: number } };
  const reads = {
    amount: () => value.invoice.amount,
    count: () => value.rows.count,
    score: () => value.model.score,
    form: () => value.form,
    status: () => (value.replies[0] as Response).status,
    due: () => value.due,
  };
  return {
    json: JSON.stringify({ ...value, file: undefined, model: undefined }),
    buffers: [value.file, value.model.image].map((bytes) => Buffer.isBuffer(bytes) && bytes.toString("hex")),
    lost: Object.entries(reads).flatMap(([name, read]) => (isLost(read) ? name : [])),
  };
}

export const ARRIVED = {
  json: '{"invoice":{"id":7},"rows":[],"error":{"name":"RangeError","message":"too far"},"replies":[null,5]}',
  buffers: ["25504446", "0102"],
  lost: ["amount", "count", "score", "form", "status", "due"],
};
