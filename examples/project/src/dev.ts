/** Runs everything in one process for development, in memory unless `ECHOMQ_URL` is set. */

process.env.ECHOMQ_URL ??= "memory:";

await import("./worker.ts");
await import("./deploy.ts");
await import("./web.ts");
