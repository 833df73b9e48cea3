/** Stands in for the services of the application in three-features.ts. Tests spy on its members. */

export const services = {
  tenant: async (id: string) => ({ id, owner: `owner@${id}.example`, hookUrl: `https://${id}.example/hook` }),
  sendMail: async (_to: string, _subject: string, key: string) => ({ messageId: key }),
  setPlan: async (_tenantId: string, _plan: "trial" | "paid" | "expired") => {},
  fetch: async (_url: string, _init: RequestInit) => new Response(),
};
