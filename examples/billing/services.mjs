/** Stand-ins for your database, payment provider and mail provider. Repeating a write changes nothing. */

export class Database {
  plans = new Map();
  suspensions = new Map();
  sent = new Map();

  async planOf(customer) {
    return this.plans.get(customer) ?? { name: "pro", cents: 1900 };
  }

  /** An account is suspended while it has a row here, so paying one of two overdue invoices does not restore it. */
  async suspend(customer, invoice) {
    this.suspensions.set(invoice, customer);
  }

  async restore(_customer, invoice) {
    this.suspensions.delete(invoice);
  }

  async markSent(campaign, customer) {
    this.sent.set(campaign, (this.sent.get(campaign) ?? new Set()).add(customer));
  }

  async countSent(campaign) {
    return this.sent.get(campaign)?.size ?? 0;
  }
}

export class Payments {
  invoices = new Map();

  async createInvoice(id, invoice) {
    if (!this.invoices.has(id)) this.invoices.set(id, { ...invoice, isPaid: false });
  }

  async isPaid(id) {
    return this.invoices.get(id).isPaid;
  }

  /** The customer pays. Returns the event that the provider's webhook delivers. */
  pay(id) {
    this.invoices.get(id).isPaid = true;
    return { id: `payment-of-${id}`, invoice: id };
  }
}

export class Mailer {
  mails = new Map();

  async send(key, mail) {
    if (!this.mails.has(key)) this.mails.set(key, { ...mail, at: Date.now() });
  }
}
