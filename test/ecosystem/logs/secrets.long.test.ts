/** Real errors of axios, got, pg and the AI SDK, thrown in every place that logs, and printed by real loggers. */

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { installPackages } from "../../support/install-packages.ts";
import { serve } from "../providers/sdks.ts";

const folder = join(import.meta.dirname, "packages");
const SECRET = "made-up-secret";
const PLACES = ["handler", "step", "blocked", "undo", "hook", "listener", "batch", "onBatch", "sandbox", "uncaught"];
const HEADLINES = { axios: "status code 404", got: "status code 404", pg: "duplicate key", ai: "no such model" };

const postgres = await startTestPostgres();
afterAll(() => postgres.stop());
beforeAll(() => installPackages(folder, "npm run link"), 600_000);

it.for(["default", "console", "pino", "winston"])("%s shows each failure without its secrets", async (logger) => {
  const port = await serve((_request, response) => {
    response.writeHead(404, { "content-type": "application/json", "x-session": SECRET });
    response.end(JSON.stringify({ error: { message: "no such model" }, account: SECRET }));
  });
  const env = { SECRET, PROVIDER_URL: `http://127.0.0.1:${port}/`, DATABASE_URL: postgres.url };
  const options = { cwd: folder, env, timeout: 100_000, maxBuffer: 2 ** 28 };
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ["throw-everywhere.mjs", logger], options);
  const lines = `${stdout}${stderr}`.split("\n");

  expect(lines.filter((line) => line.includes(SECRET)).map((line) => line.slice(0, 200))).toEqual([]);
  const missing = Object.entries(HEADLINES).flatMap(([library, headline]) =>
    PLACES.map((place) => `${place}-${library}`).filter(
      (queue) => !lines.some((line) => new RegExp(`\\b${queue}\\b.*${headline}`).test(line)),
    ),
  );
  expect(missing).toEqual([]);
  expect(lines.filter((line) => line.includes("HTTP API: answered 500"))).toHaveLength(4);
});
