/** The outbox on PostgreSQL. The server's CPU time includes that of the database's processes. */

import { everyJob, leaves, stores } from "../checks.mjs";
import { dataOf, JOB, QUEUE, range } from "../scene.mjs";

/** Creates new tables with `size` rows. */
async function filled(scene) {
  const [{ default: pg }, outbox] = await Promise.all([
    import("pg"),
    import("../../../dist/esm/integrations/outbox/index.js"),
  ]);
  const pool = new pg.Pool({ connectionString: scene.postgresUrl, idleTimeoutMillis: 0 });
  scene.keep(pool, () => pool.end());
  const client = await pool.connect();
  scene.keep(client, () => client.release());
  await client.query("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
  await client.query(outbox.outboxMigration("postgres"));
  Object.assign(scene, { pool, client, OutboxRelay: outbox.OutboxRelay, outbox: new outbox.Outbox(QUEUE) });
  await client.query("BEGIN");
  for (let at = 0; at < scene.size; at++) await scene.outbox.add(client, JOB, dataOf(at));
  await client.query("COMMIT");
}

const USUAL = { of: "rows", sizes: [200, 2000], needsPostgres: true, given: filled };

export const OUTBOX_ROWS = {
  "Outbox.add": {
    ...USUAL,
    async echomq({ client, outbox }, at) {
      await client.query("BEGIN");
      await outbox.add(client, JOB, dataOf(at));
      await client.query("COMMIT");
    },
    check: stores(
      async ({ client }) => (await client.query("SELECT count(*) FROM echomq_outbox")).rows,
      ({ size, calls }) => size + calls,
    ),
  },
  "Outbox.addBulk": {
    ...USUAL,
    isPerItem: true,
    async echomq({ client, outbox, size }) {
      await client.query("BEGIN");
      await outbox.addBulk(
        client,
        range(size, (at) => ({ name: JOB, data: dataOf(at) })),
      );
      await client.query("COMMIT");
    },
    check: stores(
      async ({ client }) => (await client.query("SELECT count(*) FROM echomq_outbox")).rows,
      ({ size }) => 2 * size,
    ),
  },
  OutboxRelay: {
    ...USUAL,
    isPerItem: true,
    async echomq(scene) {
      const relay = scene.keep(new scene.OutboxRelay({ ...scene.options, database: scene.pool }));
      let relayed = 0;
      await new Promise((resolve) => {
        relay.on("relayed", (count) => {
          relayed += count;
          if (relayed === scene.size) resolve();
        });
      });
    },
    check: leaves("pending", everyJob),
  },
};
