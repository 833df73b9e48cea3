/** A producer or relay for the kill test. Writes a byte whenever it makes progress. */

import { writeSync } from "node:fs";
import { Pool } from "pg";
import { Outbox, OutboxRelay } from "../../../../dist/integrations/outbox/index.js";

async function produce(pool, lane) {
  const outbox = new Outbox("orders");
  const client = await pool.connect();
  for (let count = 1; ; count++) {
    await client.query("BEGIN");
    // Orders a lane's transactions, including the last one of a killed producer.
    await client.query("SELECT pg_advisory_xact_lock(hashtext($1))", [lane]);
    const { rows } = await client.query("INSERT INTO orders (lane) VALUES ($1) RETURNING key", [lane]);
    await outbox.add(client, "ship", rows[0].key, { lane });
    await client.query(count % 3 === 0 ? "ROLLBACK" : "COMMIT");
    process.emit("warm");
    writeSync(1, ".");
  }
}

function relay(pool, connection, diesBeforeDelete) {
  const query = pool.query.bind(pool);
  pool.query = async (statement, values) => {
    const { text } = statement;
    if (text.includes("DELETE")) process.emit("warm");
    if (diesBeforeDelete && text.includes("DELETE")) process.kill(process.pid, "SIGKILL");
    const result = await query(statement, values);
    if (!diesBeforeDelete && result.rows.length > 0) writeSync(1, ".");
    return result;
  };
  new OutboxRelay({ database: pool, connection }).on("error", () => undefined);
}

const [role, connectionString, connection] = process.argv.slice(-3);
const pool = new Pool({ connectionString });
process.stdin.resume().on("end", () => process.exit(1));
if (role === "producer") for (const lane of ["a", "b"]) void produce(pool, lane);
else relay(pool, connection, role === "doomed-relay");
