/** A workflow whose one step returns a library's own result. It is also loaded in a sandbox. */

/* oxlint-disable import/no-default-export -- a sandbox loads the default export */

import axios from "axios";
import mysql from "mysql2/promise";
import { drizzle, drizzleSql, pg } from "../../outbox/libraries/clients.mjs";

const INSERT = "insert into writes values (1) returning id";

async function using(client, call) {
  try {
    return await call(client);
  } finally {
    await (client.$disconnect?.() ?? client.end());
  }
}

async function prisma(options) {
  const { PrismaClient, PrismaPg } = await import("../../outbox/libraries/orms.mjs");
  return new PrismaClient({ adapter: new PrismaPg(options) });
}

const CALLS = {
  pg: (options) => using(new pg.Pool(options), (pool) => pool.query(INSERT)),
  drizzle: (options) => using(new pg.Pool(options), (pool) => drizzle(pool).execute(drizzleSql.raw(INSERT))),
  prisma: async (options) => using(await prisma(options), (client) => client.user.create({ data: { id: 1 } })),
  mysql2: ({ sql, ...options }) => using(mysql.createPool(options), (pool) => pool.query(sql)),
  axios: ({ password, ...options }) =>
    axios({ ...options, proxy: false, headers: { Authorization: `Bearer ${password}` } }),
};

// biome-ignore lint/style/noDefaultExport: A sandbox loads the default export.
export default async function save({ name, data }, { step }) {
  await step.version(1);
  return await step.run("save", () => CALLS[name](data));
}
