export async function register() {
  if (process.env.NEXT_RUNTIME === "nodejs") {
    const { Worker } = await import("echomq");
    globalThis.workers = ["memory:", "file:jobs", process.env.VALKEY_URL].map(
      (connection) => new Worker("next", (job) => job.data.n * 2, { connection }),
    );
  }
}
