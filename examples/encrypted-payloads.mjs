/**
 * Payload encryption, and key rotation without downtime.
 *
 * Each payload records its key's name. The first key in the list encrypts and all keys decrypt, so old jobs still run
 * after a rotation. A worker without the key fails the attempt and names the missing key.
 *
 *   node examples/encrypted-payloads.mjs
 */

import { randomBytes } from "node:crypto";
import { defineQueue, Queue, Worker } from "echomq";
import { json, withCompression, withEncryption } from "echomq/codec";

const connection = "memory:";
const winter = { id: "2026-winter", key: randomBytes(32) };
const spring = { id: "2026-spring", key: randomBytes(32) };

/** The definition of a release that has these keys. */
const paymentsWith = (...keys) =>
  defineQueue("payments", {
    jobs: { pay: { opts: { attempts: 1 } } },
    codec: withEncryption(withCompression(json), { keys, context: "payments" }),
  });

const before = new Queue(paymentsWith(winter), { connection });
const job = await before.add("pay", { iban: "DE02 1203 0000 0000 2020 51" });
await before.close();

const after = new Queue(paymentsWith(spring, winter), { connection });
await after.add("pay", { iban: "FR14 2004 1010 0505 0001 3M02 606" });

const stored = await after.getJob(job.id);
console.log(`stored: ${Buffer.from(stored.payload).includes("DE02") ? "readable" : "unreadable"} by others`);

/** Runs a worker until it has processed the given number of jobs. */
async function work(count, keys) {
  const payments = paymentsWith(...keys);
  const worker = new Worker(payments, payments.handlers({ pay: (job) => job.data.iban.slice(0, 2) }), { connection });
  const lines = [];
  await new Promise((resolve) => {
    const end = (line) => {
      if (lines.push(line) === count) resolve();
    };
    worker.on("completed", (_job, country) => end(`paid to ${String(country)}`));
    worker.on("failed", (_job, error) => end(`${error.code}: ${error.details.keyId}`));
  });
  await worker.close();
  return lines.sort();
}

for (const line of await work(2, [winter])) console.log(`with one key, ${line}`);
// Dead jobs can be retried once the cause is fixed.
await after.retryJobs({});
for (const line of await work(1, [spring, winter])) console.log(`with both keys, ${line}`);

await after.close();
