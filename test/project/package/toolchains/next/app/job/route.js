import { Queue } from "echomq";

export async function POST() {
  const results = [];
  for (const [index, connection] of ["memory:", "file:jobs", process.env.VALKEY_URL].entries()) {
    const queue = new Queue("next", { connection });
    const completed = new Promise((resolve) =>
      globalThis.workers[index].once("completed", (_job, result) => resolve(result)),
    );
    await queue.add("double", { n: 21 });
    results.push(await completed);
    await queue.close();
  }
  return Response.json(results);
}
