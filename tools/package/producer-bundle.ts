/** Bundles a minimal producer from the built package, as a user's bundler would. */

import { fileURLToPath } from "node:url";
import { build, type Plugin } from "rolldown";

/** No such file exists. Its place inside the package lets it import `echomq` by name. */
const ENTRY = fileURLToPath(new URL("producer.js", import.meta.url));

const PROGRAM = `
  import { Queue } from "echomq";
  const queue = new Queue("mail", { connection: process.env.URL });
  queue.add("welcome", {}).finally(() => queue.close());
`;

/** Returns the minified CommonJS bundle. `conditions` are the export conditions to add. */
export async function bundleProducer(conditions: readonly string[], program = PROGRAM): Promise<string> {
  const entry: Plugin = {
    name: "entry",
    resolveId: { filter: { id: /producer\.js$/ }, handler: (id) => (id === ENTRY ? id : undefined) },
    load: { filter: { id: /producer\.js$/ }, handler: (id) => (id === ENTRY ? program : undefined) },
  };
  const { output } = await build({
    input: ENTRY,
    platform: "node",
    external: ["ioredis"],
    resolve: { conditionNames: [...conditions, "module", "import", "node", "default"] },
    plugins: [entry],
    logLevel: "silent",
    write: false,
    output: { format: "cjs", minify: true, codeSplitting: false },
  });
  return output[0].code;
}
