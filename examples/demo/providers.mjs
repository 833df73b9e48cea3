/** Stands in for a payment provider and a carrier. Like real ones, they act again for every new idempotency key. */

export class Providers {
  isCarrierUp = true;
  // Each maps an idempotency key to its order.
  #charges = new Map();
  #refunds = new Map();
  #parcels = new Map();
  #report;

  constructor(report) {
    this.#report = report;
  }

  charge({ key, order }) {
    this.#report(order, this.#charges.has(key) ? "same idempotency key, not charged again" : `charged $${order.price}`);
    this.#charges.set(key, order);
    return {};
  }

  refund({ key }) {
    const order = this.#charges.get(key);
    if (order === undefined || this.#refunds.has(key)) return;
    this.#refunds.set(key, order);
    this.#report(order, `refunded $${order.price}`);
  }

  ship({ key, order }) {
    if (!this.isCarrierUp) throw new Error("the carrier is down");
    if (order.address === "nowhere") {
      this.#report(order, "rejected: no such address");
      return { rejection: "no such address" };
    }
    if (!this.#parcels.has(key)) this.#report(order, "shipped");
    this.#parcels.set(key, order);
    return {};
  }

  recall({ key }) {
    this.#parcels.delete(key);
  }

  /** How often an order was charged, refunded and shipped. */
  ledgerOf({ name }) {
    const count = (entries) => [...entries.values()].filter((order) => order.name === name).length;
    return { charges: count(this.#charges), refunds: count(this.#refunds), parcels: count(this.#parcels) };
  }
}
