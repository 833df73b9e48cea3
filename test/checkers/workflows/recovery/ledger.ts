/** The shop's providers, and their record of what happened to each order. They know nothing of jobs. */

import type { Outage, Service } from "./generator.ts";

export type Fact =
  | "charged"
  | "refunded"
  | "shipped"
  | "invoiced"
  | "approved"
  | "shipment stopped"
  | "cancelled"
  | "given up"
  | "listed"
  | "stumbled"
  | "note";

export interface Entry {
  readonly order: string;
  readonly fact: Fact;
  /** The idempotency key of an effect, or the text of a note. */
  readonly detail: string;
  /** For a charge: how many entries there were when its run of the handler began. */
  readonly runFrom?: number;
}

export class Ledger {
  readonly entries: Entry[] = [];
  outage: Outage | undefined;
  /** How many entries there were when the last outage ended. */
  healedAt = Number.POSITIVE_INFINITY;

  record(order: string, fact: Fact, detail = ""): void {
    this.entries.push({ order, fact, detail });
  }

  /** The position of the first such entry, or -1. */
  find(order: string, fact: Fact, key?: string): number {
    return this.entries.findIndex(
      (each) => each.order === order && each.fact === fact && (key ?? each.detail) === each.detail,
    );
  }

  has(order: string, fact: Fact, key?: string): boolean {
    return this.find(order, fact, key) >= 0;
  }

  reach(service: Service): void {
    if (this.outage?.down.includes(service)) throw new Error(`The ${service} service is down`);
  }

  /** Returns the key, by which the charge is refunded. */
  charge(order: string, key: string, runFrom: number): string {
    if (!this.outage?.losesReplies) this.reach("payments");
    if (!this.has(order, "charged", key)) this.entries.push({ order, fact: "charged", detail: key, runFrom });
    this.reach("payments");
    return key;
  }

  refund(order: string, key: string): void {
    this.reach("payments");
    if (this.has(order, "charged", key) && !this.has(order, "refunded", key)) this.record(order, "refunded", key);
  }

  /** The point of no return. A parcel that has left is confirmed even in an outage, because nothing could undo it. */
  ship(order: string, key: string): void {
    if (this.has(order, "shipped", key)) return;
    this.reach("shipping");
    if (this.has(order, "shipment stopped")) throw new Error("The shipment was stopped");
    this.record(order, "shipped", key);
  }

  /** Returns whether the customer may still cancel. */
  stopShipment(order: string): boolean {
    if (this.has(order, "shipped")) return false;
    this.record(order, "shipment stopped");
    return true;
  }

  invoice(order: string, key: string): void {
    this.reach("invoices");
    if (!this.has(order, "invoiced", key)) this.record(order, "invoiced", key);
  }
}
