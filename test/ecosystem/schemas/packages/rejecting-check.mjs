/** Adds a job whose Zod check rejects, and prints the error if the process survives. */

import { setImmediate as nextTurn } from "node:timers/promises";
import { z } from "zod";
import { defineQueue, Queue } from "../../../../dist/esm/index.js";

const [form, kind] = process.argv.slice(2);
const plain = () => Promise.reject(new Error("The database is down"));
const check = kind === "async" ? async () => await plain() : plain;

if (form === "zod/compile") await import("zod/compile");
const schema = z.object({ user: z.string().refine(check) });
const data = form === "z.compile" ? z.compile(schema) : schema;
const queue = new Queue(defineQueue("mail", { jobs: { welcome: { data } } }), { connection: "memory:" });
const message = await queue.add("welcome", { user: "ada" }).catch((error) => error.message);
await nextTurn();
await queue.close();
console.log(`survived: ${message}`);
